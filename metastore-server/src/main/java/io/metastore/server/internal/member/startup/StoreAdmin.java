package io.metastore.server.internal.member.startup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.server.internal.base.auth.Passwords;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.DiskSpaceException;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the replicated state for test fixtures and embedded members. It proposes commands as the member itself, so it needs no credentials.
 * Methods block, and throw {@link IllegalStateException} if the cluster does not commit.
 */
public final class StoreAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(StoreAdmin.class);
    private static final int ATTEMPTS = 3;
    private static final long TIMEOUT_SECONDS = 30;
    private static final int BATCH = 256;

    private static final int MIN_BCRYPT_COST = 4;
    private static final String ROOT = Caller.MEMBER.user();
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    private final Replica replica;
    private final StateMachine state;

    StoreAdmin(Replica replica) {
        this.replica = replica;
        this.state = replica.state();
    }

    /** Waits until this member has applied all committed entries. */
    public void catchUp() {
        await(replica.raft().reads()::catchUp);
    }

    /**
     * Disables authentication and removes all alarms, keys, leases, users and roles.
     *
     * @param members all members of the cluster; each has its own quota
     * @param maxKeptBytes the history of a larger or full store is compacted too
     */
    public void wipe(List<StoreAdmin> members, long maxKeptBytes) {
        catchUp();
        boolean compacts = !state.alarms().active(AlarmType.NOSPACE).isEmpty() || state.dbSize() > maxKeptBytes;
        clearAlarms();
        AuthState auth = state.auth().state();
        if (auth.enabled()) {
            change(new AuthChange.Disable());
        }
        auth.userNames()
                .forEach(name -> change(new AuthChange.DeleteUser(
                        AuthUserDeleteRequest.newBuilder().setName(name).build())));
        auth.roleNames()
                .forEach(name -> change(new AuthChange.DeleteRole(
                        AuthRoleDeleteRequest.newBuilder().setRole(name).build())));
        applyAll(state.leases().all().stream().map(lease -> revoke(lease.id())));
        apply(new Command.DeleteRange(DeleteRangeRequest.newBuilder()
                .setKey(ALL_KEYS)
                .setRangeEnd(ALL_KEYS)
                .build()));
        if (compacts) {
            compact();
            members.forEach(StoreAdmin::defragment);
            catchUp();
            // Clear the alarms last, because a full member raises NOSPACE again until its space is free.
            clearAlarms();
        }
    }

    private void clearAlarms() {
        applyAll(state.alarms().active(AlarmType.NONE).stream()
                .map(alarm -> new Command.Alarm(AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                        .setMemberID(alarm.getMemberID())
                        .setAlarm(alarm.getAlarm())
                        .build())));
    }

    /** Returns the space of compacted history to this member's quota. */
    private void defragment() {
        catchUp();
        await(() -> state.store().compactor().erased(state.store().compactedRevision()));
        try {
            state.defragment();
        } catch (DiskSpaceException full) {
            LOG.warn("freed the quota, but not the disk space error={}", full.getMessage());
        }
    }

    /** Compacts at the current revision and returns it. */
    public long compact() {
        catchUp();
        long revision = state.store().currentRevision();
        apply(new Command.Compact(
                CompactionRequest.newBuilder().setRevision(revision).build()));
        return revision;
    }

    /** Stores the peer URLs of a cluster's only member, which may have had no peer port at its first start. */
    public void updatePeerUrlsIfAlone(List<String> urls) {
        List<Member> members = state.members().members();
        if (members.size() == 1 && !members.getFirst().peerUrls().equals(urls)) {
            await(() -> replica.proposer()
                    .submit(new Command.UpdateMember(replica.memberId(), urls))
                    .thenAccept(Outcome::orThrow));
        }
    }

    /** Returns whether the lease existed. */
    public boolean revokeLease(long id) {
        return apply(revoke(id));
    }

    /** Creates the root user and enables authentication. */
    public void enableAuth(String rootPassword) {
        addUserWithOwnRole(ROOT, rootPassword);
        change(new AuthChange.Enable());
    }

    /** Adds a user and a role of the same name, which may read and write the prefixes. Returns false if the user exists. */
    public boolean addUser(String name, String password, List<String> prefixes) {
        catchUp();
        if (state.auth().state().userNames().contains(name)) {
            return false;
        }
        change(new AuthChange.AddRole(
                AuthRoleAddRequest.newBuilder().setName(name).build()));
        for (String prefix : prefixes) {
            byte[] end = prefix.getBytes(UTF_8);
            end[end.length - 1]++; // UTF-8 has no byte 0xff
            change(new AuthChange.GrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(name)
                    .setPerm(Permission.newBuilder()
                            .setPermType(Permission.Type.READWRITE)
                            .setKey(ByteString.copyFromUtf8(prefix))
                            .setRangeEnd(ByteString.copyFrom(end)))
                    .build()));
        }
        addUserWithOwnRole(name, password);
        return true;
    }

    private void addUserWithOwnRole(String name, String password) {
        change(new AuthChange.AddUser(AuthUserAddRequest.newBuilder()
                .setName(name)
                .setHashedPassword(hash(password))
                .build()));
        change(new AuthChange.GrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(name)
                .setRole(name)
                .build()));
    }

    /** Returns whether the user exists. */
    public boolean changePassword(String name, String password) {
        return apply(new Command.ChangeAuth(new AuthChange.ChangePassword(AuthUserChangePasswordRequest.newBuilder()
                .setName(name)
                .setHashedPassword(hash(password))
                .build())));
    }

    private static String hash(String password) {
        return await(() -> new Passwords(MIN_BCRYPT_COST, Runnable::run).hash(password));
    }

    private static Command revoke(long id) {
        return new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
    }

    private void change(AuthChange change) {
        apply(new Command.ChangeAuth(change));
    }

    private boolean apply(Command command) {
        return await(() -> propose(command));
    }

    private void applyAll(Stream<Command> commands) {
        for (List<Command> batch : Lists.partition(commands.toList(), BATCH)) {
            await(() ->
                    CompletableFuture.allOf(batch.stream().map(this::propose).toArray(CompletableFuture<?>[]::new)));
        }
    }

    /** Completes with false if the command had nothing left to do, such as revoking a lease that has just expired. */
    private CompletableFuture<Boolean> propose(Command command) {
        return replica.proposer()
                .submit(new Command.Asked(Caller.MEMBER, command))
                .thenApply(outcome -> {
                    if (!(outcome instanceof Outcome.Rejected rejected)) {
                        return true;
                    }
                    return switch (rejected.error()) {
                        case LEASE_NOT_FOUND,
                                USER_NOT_FOUND,
                                ROLE_NOT_FOUND,
                                USER_ALREADY_EXIST,
                                ROLE_ALREADY_EXIST,
                                COMPACTED -> false;
                        default -> throw rejected.error().exception();
                    };
                });
    }

    /** Every step is idempotent, so one that meets an election is repeated. */
    private static <T> T await(Supplier<CompletableFuture<T>> step) {
        for (int attempt = 1; ; attempt++) {
            try {
                return step.get().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (ExecutionException | TimeoutException failure) {
                if (attempt == ATTEMPTS || failure instanceof TimeoutException) {
                    throw new IllegalStateException("the cluster did not complete the request: " + failure, failure);
                }
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while waiting for the cluster", interrupted);
            }
        }
    }
}
