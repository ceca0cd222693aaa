package io.metastore.server.internal.replication;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.log.Capacity;
import io.metastore.api.log.MemberProfile;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.EntryCommands;
import io.metastore.storage.state.StateMachine;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps out of the log every command that some member could not hold, and the auth changes of a fenced source. Thread-safe. */
public final class ProposalGate {
    /** A command adds its caller to a request, and a standby adds smaller records to a large one. */
    private static final int COMMAND_OVERHEAD_BYTES = 256 << 10;

    /** The longest key with the smallest budget. RocksDB keeps copies of each file's first and last key outside its cache. */
    private static final int MIN_KEY_LIMIT = 64 << 10;

    private static final int HEAP_BYTES_PER_KEY_BYTE = 2048;

    private final StateMachine state;

    public ProposalGate(StateMachine state) {
        this.state = state;
    }

    /** Returns the status that rejects a command of this encoded size, or null. */
    @Nullable
    Status refusal(Command command, int bytes) {
        Capacity capacity = state.members().levels().capacity();
        long maxBytes = capacity.getRequestBytes();
        if (bytes - COMMAND_OVERHEAD_BYTES > maxBytes) {
            return Status.RESOURCE_EXHAUSTED.withDescription(String.format(
                    Locale.ROOT,
                    "metastore: request is too large for the smallest member (%d vs. %d); raise its --memory-budget and --max-request-bytes",
                    bytes,
                    maxBytes));
        }
        int keyBytes = bytes > MIN_KEY_LIMIT ? longestKey(command) : 0;
        long maxKeyBytes = Math.max(MIN_KEY_LIMIT, capacity.getHeapBytes() / HEAP_BYTES_PER_KEY_BYTE);
        if (keyBytes > maxKeyBytes) {
            return Status.INVALID_ARGUMENT.withDescription(
                    "metastore: key is too long for the smallest member's memory (" + keyBytes + " vs. " + maxKeyBytes
                            + " bytes); shorten it, or raise --memory-budget");
        }
        return refusalByState(command);
    }

    /** The length of the longest key that a client's command may put. */
    private static int longestKey(Command command) {
        Command plain = command instanceof Command.Asked asked ? asked.command() : command;
        if (plain instanceof Command.Put put) {
            return put.request().getKey().size();
        }
        return plain instanceof Command.Txn txn ? longestKey(txn.request()) : 0;
    }

    private static int longestKey(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .mapToInt(op -> op.hasRequestTxn()
                        ? longestKey(op.getRequestTxn())
                        : op.getRequestPut().getKey().size())
                .reduce(0, Math::max);
    }

    /** Checks a forwarded entry on the leader. Its sender may lag behind. */
    @Nullable
    Status refusal(EntryCommands entry) {
        for (Command command : entry.commands()) {
            Status refusal = command instanceof Command.PublishMember ? refusalToJoin(entry) : refusalByState(command);
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    /** The fence's alarm rejects other writes when they are applied. The standby would lack an auth change. */
    private @Nullable Status refusalByState(Command command) {
        Command plain = command instanceof Command.Asked asked ? asked.command() : command;
        return plain instanceof Command.ChangeAuth && FenceStatus.of(state).isSuperseded()
                ? EtcdError.FENCED.status()
                : null;
    }

    /** A new member publishes its profile together with its attributes. Until then it neither serves nor votes. */
    private @Nullable Status refusalToJoin(EntryCommands entry) {
        int supported = entry.commands().stream()
                .flatMap(command -> command instanceof Command.MergeLevels merge
                        ? merge.levels().getProfilesList().stream()
                        : Stream.empty())
                .filter(profile -> profile.getMemberId() == entry.memberId())
                .mapToInt(MemberProfile::getSupportedLevel)
                .reduce(FeatureLevel.MINIMUM, Math::max);
        return supported >= clusterLevel() || !state.members().isJoining(entry.memberId())
                ? null
                : Status.FAILED_PRECONDITION.withDescription(
                        "the new member's release does not support feature level " + clusterLevel() + "; upgrade it");
    }

    /** Every running member supports the minimum, even before its profile says so. */
    private int clusterLevel() {
        return Math.max(FeatureLevel.MINIMUM, state.members().levels().level());
    }
}
