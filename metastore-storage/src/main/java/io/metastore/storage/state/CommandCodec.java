package io.metastore.storage.state;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import io.metastore.api.log.LogCommand;
import io.metastore.api.log.LogEntry;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.cluster.ClusterVersion;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Converts between {@link Command} and log.proto. Encoding builds no wrapper message: the client's
 * request is written directly after a tag and a length.
 */
public final class CommandCodec {
    /**
     * The only log entry format that this release writes and reads.
     */
    static final int FORMAT = 1;

    private static final int LENGTH_DELIMITED = 2;
    private static final byte MEMBER_ID_TAG = LogEntry.MEMBER_ID_FIELD_NUMBER << 3 | 1;
    private static final byte SEQUENCE_TAG = LogEntry.SEQUENCE_FIELD_NUMBER << 3 | 1;
    private static final int ORIGIN_BYTES = 2 * (1 + Long.BYTES);
    private static final int COMMAND_TAG = LogEntry.COMMANDS_FIELD_NUMBER << 3 | LENGTH_DELIMITED;
    private static final int FORMAT_TAG = LogEntry.FORMAT_FIELD_NUMBER << 3;
    private static final int PUT_TAG = LogCommand.PUT_FIELD_NUMBER << 3 | LENGTH_DELIMITED;
    private static final int TXN_TAG = LogCommand.TXN_FIELD_NUMBER << 3 | LENGTH_DELIMITED;

    private static final int ENTRY_HEADER_BYTES =
            CodedOutputStream.computeFixed64Size(LogEntry.MEMBER_ID_FIELD_NUMBER, 0)
                    + CodedOutputStream.computeFixed64Size(LogEntry.SEQUENCE_FIELD_NUMBER, 0)
                    + CodedOutputStream.computeUInt32Size(LogEntry.FORMAT_FIELD_NUMBER, FORMAT);

    private CommandCodec() {}

    /**
     * The encoded size of the command, excluding the per-entry overhead.
     */
    public static int sizeOf(Command command) {
        return CommandPayload.of(command).size();
    }

    public static byte[] encode(long memberId, long sequence, List<Command> commands) {
        List<CommandPayload> payloads = new ArrayList<>(commands.size());
        int size = ENTRY_HEADER_BYTES;
        for (Command command : commands) {
            CommandPayload payload = CommandPayload.of(command);
            payloads.add(payload);
            int commandSize = payload.size();
            size += 1 + CodedOutputStream.computeUInt32SizeNoTag(commandSize) + commandSize;
        }
        byte[] entry = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(entry);
        try {
            out.writeFixed64(LogEntry.MEMBER_ID_FIELD_NUMBER, memberId);
            out.writeFixed64(LogEntry.SEQUENCE_FIELD_NUMBER, sequence);
            for (CommandPayload payload : payloads) {
                out.writeUInt32NoTag(COMMAND_TAG);
                out.writeUInt32NoTag(payload.size());
                payload.writeTo(out);
            }
            out.writeUInt32(LogEntry.FORMAT_FIELD_NUMBER, FORMAT);
            out.checkNoSpaceLeft();
        } catch (IOException sizeIsComputed) {
            throw new UncheckedIOException(sizeIsComputed);
        }
        return entry;
    }

    /**
     * Decodes an entry. Byte fields alias its array, which must not change afterwards; copy any
     * field that is retained.
     * @throws UnreadableEntryException if the entry contains anything unknown to this release
     */
    public static EntryCommands decode(ByteBuffer entry) {
        EntryCommands plain = decodePlain(entry);
        return plain == null ? decodeAny(entry) : plain;
    }

    /**
     * The fast path for the most common entries, puts and transactions with auth disabled. It
     * builds no wrapper messages. Returns null for other or corrupt entries.
     */
    private static @Nullable EntryCommands decodePlain(ByteBuffer entry) {
        EntryOrigin origin = originOf(entry);
        if (origin == null) {
            return null;
        }
        CodedInputStream in = inputOf(entry);
        List<Command> commands = new ArrayList<>();
        try {
            in.skipRawBytes(ORIGIN_BYTES);
            int tag = in.readTag();
            while (tag == COMMAND_TAG) {
                int length = in.readRawVarint32();
                int end = in.getTotalBytesRead() + length;
                Command command = plainCommand(in);
                if (command == null || in.getTotalBytesRead() != end) {
                    return null;
                }
                commands.add(command);
                tag = in.readTag();
            }
            if (tag != FORMAT_TAG || in.readUInt32() != FORMAT || !in.isAtEnd()) {
                return null;
            }
        } catch (IOException corrupt) {
            return null;
        }
        return new EntryCommands(origin.memberId(), origin.sequence(), commands);
    }

    private static @Nullable Command plainCommand(CodedInputStream in) throws IOException {
        int tag = in.readTag();
        if (tag == PUT_TAG) {
            return new Command.Put(in.readMessage(PutRequest.parser(), ExtensionRegistryLite.getEmptyRegistry()));
        }
        if (tag == TXN_TAG) {
            return new Command.Txn(in.readMessage(TxnRequest.parser(), ExtensionRegistryLite.getEmptyRegistry()));
        }
        return null;
    }

    private static EntryCommands decodeAny(ByteBuffer entry) {
        LogEntry parsed = parse(entry);
        if (parsed.getFormat() != FORMAT || !parsed.getUnknownFields().isEmpty()) {
            throw new UnreadableEntryException(String.format(
                    Locale.ROOT, "a log entry of format %d; this release reads format %d", parsed.getFormat(), FORMAT));
        }
        List<Command> commands = new ArrayList<>(parsed.getCommandsCount());
        try {
            for (LogCommand command : parsed.getCommandsList()) {
                commands.add(commandOf(command));
            }
        } catch (IllegalArgumentException noSuchCommand) {
            throw new UnreadableEntryException("invalid command in log entry", noSuchCommand);
        }
        return new EntryCommands(parsed.getMemberId(), parsed.getSequence(), commands);
    }

    /**
     * Reads only the proposing member and the first sequence number. Returns null if the entry does
     * not start like the output of {@link #encode}.
     */
    public static @Nullable EntryOrigin originOf(ByteBuffer entry) {
        int at = entry.position();
        if (entry.remaining() < ORIGIN_BYTES || entry.get(at) != MEMBER_ID_TAG || entry.get(at + 9) != SEQUENCE_TAG) {
            return null;
        }
        ByteBuffer numbers = entry.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        return new EntryOrigin(numbers.getLong(at + 1), numbers.getLong(at + 10));
    }

    private static CodedInputStream inputOf(ByteBuffer entry) {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(entry).newCodedInput();
        in.enableAliasing(true);
        in.setRecursionLimit(TxnChecks.MAX_MESSAGE_DEPTH);
        return in;
    }

    private static LogEntry parse(ByteBuffer entry) {
        try {
            return LogEntry.parseFrom(inputOf(entry));
        } catch (IOException corrupt) {
            throw new UnreadableEntryException(
                    String.format(Locale.ROOT, "cannot parse a log entry of %d bytes", entry.remaining()), corrupt);
        }
    }

    private static Command commandOf(LogCommand command) {
        Command unwrapped = plainCommandOf(command);
        return command.hasCaller()
                ? new Command.Asked(
                        new Caller(
                                command.getCaller().getUser(),
                                command.getCaller().getAuthRevision()),
                        unwrapped)
                : unwrapped;
    }

    private static Command plainCommandOf(LogCommand command) {
        boolean known = command.getUnknownFields().isEmpty()
                && command.getRevokeExpired().getUnknownFields().isEmpty()
                && command.getSetClusterVersion().getUnknownFields().isEmpty()
                && command.getSetDowngrade().getUnknownFields().isEmpty()
                && command.getSkipRevisions().getUnknownFields().isEmpty()
                && command.getLogIn().getUnknownFields().isEmpty()
                && command.getFoundCluster().getUnknownFields().isEmpty()
                && command.getAddMember().getUnknownFields().isEmpty()
                && command.getRemoveMember().getUnknownFields().isEmpty()
                && command.getUpdateMember().getUnknownFields().isEmpty()
                && command.getPromoteMember().getUnknownFields().isEmpty()
                && command.getKeepOnlyMember().getUnknownFields().isEmpty()
                && (!command.hasStandby() || StandbySteps.isKnown(command.getStandby()))
                && command.getCaller().getUnknownFields().isEmpty();
        if (!known) {
            throw unknown(command);
        }
        return switch (command.getCommandCase()) {
            case PUT -> new Command.Put(command.getPut());
            case DELETE_RANGE -> new Command.DeleteRange(command.getDeleteRange());
            case TXN -> new Command.Txn(command.getTxn());
            case COMPACTION -> new Command.Compact(command.getCompaction());
            case LEASE_GRANT -> new Command.LeaseGrant(command.getLeaseGrant());
            case LEASE_REVOKE -> new Command.LeaseRevoke(command.getLeaseRevoke());
            case LEASE_CHECKPOINT -> new Command.LeaseCheckpoint(command.getLeaseCheckpoint());
            case REVOKE_EXPIRED ->
                new Command.RevokeExpired(
                        command.getRevokeExpired().getIdsList(),
                        command.getRevokeExpired().getTerm());
            case ALARM -> new Command.Alarm(command.getAlarm());
            case PUBLISH_MEMBER -> new Command.PublishMember(Member.fromProto(command.getPublishMember()));
            case FOUND_CLUSTER ->
                new Command.FoundCluster(command.getFoundCluster().getMembersList().stream()
                        .map(Member::fromProto)
                        .toList());
            case ADD_MEMBER ->
                new Command.AddMember(
                        Member.fromProto(command.getAddMember().getMember()),
                        command.getAddMember().getMaxLearners());
            case REMOVE_MEMBER ->
                new Command.RemoveMember(command.getRemoveMember().getId());
            case UPDATE_MEMBER ->
                new Command.UpdateMember(
                        command.getUpdateMember().getId(),
                        command.getUpdateMember().getPeerUrlsList());
            case PROMOTE_MEMBER ->
                new Command.PromoteMember(command.getPromoteMember().getId());
            case KEEP_ONLY_MEMBER ->
                new Command.KeepOnlyMember(command.getKeepOnlyMember().getId());
            case SET_CLUSTER_VERSION ->
                new Command.SetClusterVersion(command.getSetClusterVersion().getVersion());
            case SET_DOWNGRADE ->
                new Command.SetDowngrade(
                        ClusterVersion.parse(command.getSetDowngrade().getTarget()));
            case STANDBY -> new Command.Standby(command.getStandby());
            case SKIP_REVISIONS ->
                new Command.SkipRevisions(
                        command.getSkipRevisions().getAfter(),
                        command.getSkipRevisions().getClock());
            case NO_OP ->
                command.getNoOp().hasLevels()
                        ? new Command.MergeLevels(command.getNoOp().getLevels())
                        : new Command.NoOp();
            case LOG_IN ->
                command.getLogIn().getUser().isEmpty()
                        ? new Command.LogOut(command.getLogIn().getToken())
                        : new Command.LogIn(
                                command.getLogIn().getUser(), command.getLogIn().getToken());
            case AUTH_ENABLE -> new Command.ChangeAuth(new AuthChange.Enable());
            case AUTH_DISABLE -> new Command.ChangeAuth(new AuthChange.Disable());
            case AUTH_USER_ADD -> new Command.ChangeAuth(new AuthChange.AddUser(command.getAuthUserAdd()));
            case AUTH_USER_DELETE -> new Command.ChangeAuth(new AuthChange.DeleteUser(command.getAuthUserDelete()));
            case AUTH_USER_CHANGE_PASSWORD ->
                new Command.ChangeAuth(new AuthChange.ChangePassword(command.getAuthUserChangePassword()));
            case AUTH_USER_GRANT_ROLE ->
                new Command.ChangeAuth(new AuthChange.GrantRole(command.getAuthUserGrantRole()));
            case AUTH_USER_REVOKE_ROLE ->
                new Command.ChangeAuth(new AuthChange.RevokeRole(command.getAuthUserRevokeRole()));
            case AUTH_ROLE_ADD -> new Command.ChangeAuth(new AuthChange.AddRole(command.getAuthRoleAdd()));
            case AUTH_ROLE_DELETE -> new Command.ChangeAuth(new AuthChange.DeleteRole(command.getAuthRoleDelete()));
            case AUTH_ROLE_GRANT_PERMISSION ->
                new Command.ChangeAuth(new AuthChange.GrantPermission(command.getAuthRoleGrantPermission()));
            case AUTH_ROLE_REVOKE_PERMISSION ->
                new Command.ChangeAuth(new AuthChange.RevokePermission(command.getAuthRoleRevokePermission()));
            case COMMAND_NOT_SET -> throw unknown(command);
        };
    }

    private static UnreadableEntryException unknown(LogCommand command) {
        return new UnreadableEntryException(String.format(
                Locale.ROOT,
                "a command this release does not know: fields %s beside %s",
                command.getUnknownFields().asMap().keySet(),
                command.getCommandCase()));
    }
}
