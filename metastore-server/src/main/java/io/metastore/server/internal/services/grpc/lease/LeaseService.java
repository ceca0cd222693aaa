package io.metastore.server.internal.services.grpc.lease;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseLeasesResponse;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseRevokeResponse;
import io.metastore.api.rpc.LeaseStatus;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.server.internal.base.memory.ClusterLimits;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.replication.lease.LeaseAuthority;
import io.metastore.server.internal.replication.lease.LeaseAuthority.LeaseTime;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Credentials;
import io.metastore.server.internal.services.grpc.wire.ReservedReads;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.internal.services.grpc.wire.UnaryResponse;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandAccess;
import io.metastore.storage.state.Outcome;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * etcdserverpb.Lease. Grants and revokes go through the log, renewals to the leader, which tracks
 * lease expiry.
 */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
    /**
     * Attempts to find an unused ID. With 63 random bits a second attempt is very rare.
     */
    private static final int MAX_ID_CHOICES = 10;

    /** The heap for a key in a response, in addition to its bytes. */
    private static final int LISTED_KEY_BYTES = 96;

    /** Below the 500 ms after which etcd's Go client repeats an unanswered keep-alive. */
    private static final long STALL_MILLIS = 400;

    private final Parts parts;

    /**
     * The service's dependencies.
     * @param submit proposes a command
     * @param spaceCheck throws if there is no space for a command
     * @param idsByRemaining the leases known to this member, earliest expiry first
     * @param count the number of those leases
     * @param maxLeases grants are rejected at this count
     * @param maxResponseBytes the memory for listing the keys of a lease
     * @param readers runs tasks that may read the disk
     * @param urgentReaders the same for the renewals of one stream, whose leases could expire while queued behind
     * large reads
     * @param randomId a source of IDs; must be unpredictable
     */
    public record Parts(
            BiFunction<Requester, Command, CompletableFuture<Outcome>> submit,
            Consumer<Command> spaceCheck,
            LeaseAuthority authority,
            Supplier<List<Long>> idsByRemaining,
            IntSupplier count,
            int maxLeases,
            Lessor lessor,
            ClusterLimits limits,
            long maxResponseBytes,
            Executor readers,
            Supplier<Executor> urgentReaders,
            LongSupplier revision,
            ResponseHeaders headers,
            Access access,
            long minTtlSeconds,
            LongSupplier randomId,
            RenewalWindows windows,
            ReservedReads reads,
            ScheduledExecutorService timer) {}

    public LeaseService(Parts parts) {
        this.parts = parts;
    }

    /**
     * Shorter leases could expire before a new leader is elected: one and a half election timeouts,
     * in whole heartbeats (etcd: server.go, minTTL).
     */
    public static long minTtlSeconds(Duration heartbeat, Duration electionTimeout) {
        long heartbeats = 3 * (electionTimeout.toNanos() / heartbeat.toNanos()) / 2;
        return (heartbeats * heartbeat.toMillis() + 999) / 1000;
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> client) {
        grant(Requester.current(), request, parts.access.credentials(), MAX_ID_CHOICES)
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    private CompletableFuture<LeaseGrantResponse> grant(
            Requester requester, LeaseGrantRequest request, Credentials caller, int choicesLeft) {
        boolean choose = request.getID() == Lease.NONE;
        LeaseGrantRequest effective = LeaseGrantRequest.newBuilder()
                .setID(choose ? chooseId() : request.getID())
                .setTTL(Math.max(request.getTTL(), parts.minTtlSeconds))
                .build();
        return submit(requester, caller, new Command.LeaseGrant(effective)).thenCompose(outcome -> {
            if (choose && choicesLeft > 1 && isTaken(outcome)) {
                return grant(requester, request, caller, choicesLeft - 1);
            }
            return CompletableFuture.completedFuture(LeaseGrantResponse.newBuilder()
                    .setHeader(parts.headers.at(outcome.orThrow().revision()))
                    .setID(effective.getID())
                    .setTTL(effective.getTTL())
                    .build());
        });
    }

    private static boolean isTaken(Outcome outcome) {
        return outcome instanceof Outcome.Rejected rejected && rejected.error() == EtcdError.LEASE_EXIST;
    }

    private long chooseId() {
        long id = parts.randomId.getAsLong() & Long.MAX_VALUE;
        return id == Lease.NONE ? 1 : id;
    }

    @Override
    public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> client) {
        Credentials caller = parts.access.credentials();
        Requester requester = Requester.current();
        parts.access
                .acrossChanges(Context.current(), () -> revoke(requester, request, caller))
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    private CompletableFuture<LeaseRevokeResponse> revoke(
            Requester requester, LeaseRevokeRequest request, Credentials caller) {
        return submit(requester, caller, new Command.LeaseRevoke(request))
                .thenApply(outcome -> LeaseRevokeResponse.newBuilder()
                        .setHeader(parts.headers.at(outcome.orThrow().revision()))
                        .build());
    }

    private CompletableFuture<Outcome> submit(Requester requester, Credentials caller, Command command) {
        try {
            parts.spaceCheck.accept(command);
            parts.access.requireExistingUser(caller);
            if (command instanceof Command.LeaseGrant) {
                requireLeaseCapacity();
            }
            return parts.submit.apply(requester, parts.access.asked(caller, command));
        } catch (RuntimeException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    /**
     * Checked before proposing, so members may have different limits. In-flight grants are not
     * counted.
     */
    private void requireLeaseCapacity() {
        if (parts.count.getAsInt() >= parts.maxLeases) {
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription("too many leases: the limit is " + parts.maxLeases + " (--max-leases)")
                    .asRuntimeException();
        }
        if (parts.count.getAsInt() >= parts.limits.maxLeases()) {
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription("too many leases: the smallest member has memory for " + parts.limits.maxLeases()
                            + " (--memory-budget)")
                    .asRuntimeException();
        }
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> client) {
        Credentials caller = parts.access.ofStream(Credentials.current());
        Executor checks = parts.urgentReaders.get();
        Context call = Context.current();
        return new KeepAliveStream(
                (ServerCallStreamObserver<LeaseKeepAliveResponse>) client,
                id -> renew(call, id, caller, checks),
                parts.windows.open(),
                this::afterStall);
    }

    private void afterStall(Runnable task) {
        var _ = parts.timer.schedule(task, STALL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * As in etcd, the response has the revision from before the renewal.
     */
    private CompletableFuture<LeaseKeepAliveResponse> renew(
            Context call, long id, Credentials caller, Executor checks) {
        LeaseKeepAliveResponse.Builder response =
                LeaseKeepAliveResponse.newBuilder().setHeader(header()).setID(id);
        return parts.access
                .acrossChanges(call, () -> checked(checks, caller, permit -> permit.refusalToChangeLease(id)))
                .thenCompose(auth -> parts.authority.renew(id))
                .thenApply(ttl -> response.setTTL(ttl).build());
    }

    /**
     * Authorizes the call and returns the auth state used. Completes immediately if auth is
     * disabled or the caller is an administrator. Otherwise it runs off the event loop, because it
     * may read the lease's keys.
     */
    private CompletableFuture<AuthState> checked(
            Executor readers, Credentials credentials, Function<CommandAccess, @Nullable EtcdError> check) {
        AuthState auth = parts.access.state();
        if (!auth.enabled()) {
            return CompletableFuture.completedFuture(auth);
        }
        try {
            Caller caller = parts.access.callerOf(credentials, auth);
            Access.requireExistingUser(caller, auth);
            if (auth.refusalToAdminister(caller) == null) {
                return CompletableFuture.completedFuture(auth);
            }
            return readOn(readers, () -> {
                Access.require(
                        check.apply(new CommandAccess(auth, caller, parts.lessor::scanKeys, parts.lessor::endsOf)));
                parts.access.requireUnchangedSince(auth);
                return auth;
            });
        } catch (RuntimeException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
    }

    /**
     * A rejected task fails the future like any other read error. Throwing would close the call
     * without a reason.
     */
    private static <T> CompletableFuture<T> readOn(Executor readers, Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, readers);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(Refusal.READ_QUEUE.refuse().exception());
        }
    }

    @Override
    public void leaseTimeToLive(LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> client) {
        Credentials caller = Credentials.current();
        parts.reads.answer(
                client,
                () -> request.getKeys()
                        ? parts.access.acrossChanges(Context.current(), () -> timeToLiveWithKeys(request, caller))
                        : parts.authority.timeToLive(request.getID()).thenApply(known -> timeToLive(request, known)));
    }

    private CompletableFuture<LeaseTimeToLiveResponse> timeToLiveWithKeys(
            LeaseTimeToLiveRequest request, Credentials caller) {
        long id = request.getID();
        CompletableFuture<AuthState> allowed = checked(parts.readers, caller, permit -> permit.refusalToSeeLease(id));
        return allowed.thenCompose(auth -> parts.authority
                .timeToLive(id)
                .thenCompose(known ->
                        readOn(parts.readers, () -> withKeys(timeToLive(request, known), known, auth, caller)))
                .thenApply(response -> {
                    if (auth.enabled()) {
                        parts.access.requireUnchangedSince(auth);
                    }
                    return response;
                }));
    }

    private LeaseTimeToLiveResponse timeToLive(LeaseTimeToLiveRequest request, LeaseTime time) {
        return LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header())
                .setID(request.getID())
                .setTTL(time.ttlSeconds())
                .setGrantedTTL(time.grantedSeconds())
                .build();
    }

    /** Authorizes each key as it is listed, because the lease may have gained keys since the call's first check. */
    private LeaseTimeToLiveResponse withKeys(
            LeaseTimeToLiveResponse lease, LeaseTime time, AuthState auth, Credentials credentials) {
        if (time.equals(LeaseTime.UNKNOWN)) {
            return lease;
        }
        String user = auth.enabled() ? parts.access.callerOf(credentials, auth).user() : "";
        LeaseTimeToLiveResponse.Builder response = lease.toBuilder();
        long bytes = 0;
        for (Key key : parts.lessor.scanKeys(lease.getID())) {
            if (!auth.mayRead(user, KeyRange.ofKey(key))) {
                throw EtcdError.PERMISSION_DENIED.exception();
            }
            bytes += LISTED_KEY_BYTES + key.length();
            if (bytes > parts.maxResponseBytes) {
                throw new ResponseTooLargeException(bytes, parts.maxResponseBytes);
            }
            response.addKeys(com.google.protobuf.ByteString.copyFrom(key.bytes()));
        }
        return response.build();
    }

    @Override
    public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> client) {
        parts.reads.answer(client, this::listLeases);
    }

    private CompletableFuture<LeaseLeasesResponse> listLeases() {
        Credentials caller = Credentials.current();
        Context call = Context.current();
        // There may be a million, which take a second to sort.
        return readOn(parts.readers, parts.idsByRemaining)
                .thenCompose(ids -> parts.access.acrossChanges(call, () -> {
                    BitSet hidden = new BitSet();
                    return checked(parts.readers, caller, permit -> refusalToList(permit, ids, hidden))
                            .thenApply(auth -> leases(ids, hidden));
                }));
    }

    /**
     * Without the root role, listing leases takes permission on the keys of every one of them. Leases without keys, or with only
     * markers, are hidden, because a user who knows the ID of such a lease can revoke it.
     *
     * @param hidden receives their positions in the list
     */
    private @Nullable EtcdError refusalToList(CommandAccess permit, List<Long> ids, BitSet hidden) {
        for (int i = 0; i < ids.size(); i++) {
            boolean hasKeys = false;
            for (Key key : parts.lessor.scanKeys(ids.get(i))) {
                if (Reserved.isMarker(com.google.protobuf.ByteString.copyFrom(key.bytes()))) {
                    continue;
                }
                hasKeys = true;
                EtcdError refusal = permit.refusalToRead(KeyRange.ofKey(key));
                if (refusal != null) {
                    return refusal;
                }
            }
            hidden.set(i, !hasKeys);
        }
        return null;
    }

    private LeaseLeasesResponse leases(List<Long> ids, BitSet hidden) {
        LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder().setHeader(header());
        for (int i = 0; i < ids.size(); i++) {
            if (!hidden.get(i)) {
                response.addLeases(LeaseStatus.newBuilder().setID(ids.get(i)));
            }
        }
        return response.build();
    }

    private io.metastore.api.rpc.ResponseHeader header() {
        return parts.headers.at(parts.revision.getAsLong());
    }
}
