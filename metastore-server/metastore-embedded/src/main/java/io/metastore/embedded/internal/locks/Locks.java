package io.metastore.embedded.internal.locks;

import static java.util.Objects.requireNonNull;

import io.metastore.api.LockQueue;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.leases.GrantedLease;
import io.metastore.embedded.internal.leases.Leases;
import io.metastore.embedded.internal.locks.Candidate.Request;
import io.metastore.embedded.internal.watches.Watches;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Enters the queues of locks, semaphores and elections. See {@link Candidate}. */
public record Locks(Watches watches, Leases leases) {
    /** A failover or an election takes less than this. */
    private static final Duration MAX_FAILOVER = Duration.ofSeconds(5);

    /** So many values of the default maximum size fit into a response with the smallest budget. */
    private static final int LARGEST_VALUES_PER_PAGE = 16;

    KvCalls kv() {
        return watches.kv();
    }

    Rpc rpc() {
        return kv().rpc();
    }

    Locks via(Rpc other) {
        return new Locks(new Watches(kv().via(other), watches.groups()), leases);
    }

    /** Completes when the lock is held. Cancelling the result leaves the queue. */
    public Acquisition<Candidate> acquire(String name, String value, Duration ttl) {
        return via(rpc().inTrace())
                .enqueue(new Request(prefix(name), requireNonNull(value, "value"), 1, () -> {}), ttl);
    }

    /** Like {@link #acquire}, on a {@linkplain Leases#grantReserved reserved lease}. */
    public Acquisition<Candidate> acquireReserved(String name, Duration ttl) {
        return enqueue(permitRequest(name, 1, () -> {}), leases.grantReserved(grantRpc(), ttl));
    }

    /** Like {@link #acquire}, for a lock that several may hold. */
    public Acquisition<Candidate> acquirePermit(String name, int permits, Duration ttl) {
        return via(rpc().inTrace()).enqueue(permitRequest(name, permits, () -> {}), ttl);
    }

    /** The key's value tells later waiters the limit. */
    private static Request permitRequest(String name, int permits, Runnable onContended) {
        if (permits < 1) {
            throw new IllegalArgumentException("the number of permits must be positive: " + permits);
        }
        return new Request(prefix(name), permits == 1 ? "" : Integer.toString(permits), permits, onContended);
    }

    /** Like {@link #acquirePermit}, but cancels the result if the lock is still contended after {@code wait}. */
    public CompletableFuture<Candidate> tryAcquire(String name, int permits, Duration ttl, Duration wait) {
        requireNonNull(wait, "wait");
        CompletableFuture<Void> contended = new CompletableFuture<>();
        CompletableFuture<Candidate> acquired =
                via(rpc().inTrace()).enqueue(permitRequest(name, permits, () -> contended.complete(null)), ttl);
        Future<?> timer = rpc().runtime().schedule(wait, () -> {
            contended.thenRun(() -> acquired.cancel(false));
            failInOutage(acquired);
        });
        acquired.whenComplete((candidate, failure) -> timer.cancel(false));
        return acquired;
    }

    /** A free lock takes several requests, which may outlast a short wait. They wait for a failover, but not for a longer outage. */
    private void failInOutage(CompletableFuture<Candidate> acquired) {
        if (rpc().invoker().router().outage().compareTo(MAX_FAILOVER) >= 0) {
            acquired.completeExceptionally(new RejectedException(
                    Reason.UNAVAILABLE, "the wait for the lock is over, and no healthy member is reachable"));
        } else if (!acquired.isDone()) {
            rpc().runtime().retryLater(() -> failInOutage(acquired));
        }
    }

    public CompletableFuture<Optional<String>> leader(String name) {
        RangeRequest oldest =
                byAge(prefix(name), RangeRequest.SortOrder.ASCEND).setLimit(1).build();
        return waiters(oldest)
                .thenApply(response -> kv().namespace().first(response).map(KeyValue::value));
    }

    CompletableFuture<RangeResponse> waiters(RangeRequest query) {
        return LockQueue.read(query, this::rangeWithLeases);
    }

    /** etcd 3.7 omits the leases from a keys-only range (https://github.com/etcd-io/etcd/issues/22209). */
    private CompletableFuture<RangeResponse> rangeWithLeases(RangeRequest request) {
        return range(request).thenCompose(page -> {
            if (!request.getKeysOnly() || page.getKvsList().stream().anyMatch(entry -> entry.getLease() != 0)) {
                return CompletableFuture.completedFuture(page);
            }
            RangeRequest.Builder whole = request.toBuilder().setKeysOnly(false);
            return range(whole.build())
                    .exceptionallyCompose(failure ->
                            range(whole.setLimit(LARGEST_VALUES_PER_PAGE).build()));
        });
    }

    private CompletableFuture<RangeResponse> range(RangeRequest request) {
        return rpc().call(KVGrpc.getRangeMethod(), request);
    }

    private static String prefix(String name) {
        return Keys.encode(name).toStringUtf8() + "/";
    }

    RangeRequest.Builder byAge(String prefix, RangeRequest.SortOrder order) {
        return kv().namespace()
                .prefix(prefix)
                .range()
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(order);
    }

    private Rpc grantRpc() {
        return rpc().urgent().repeatable();
    }

    private Acquisition<Candidate> enqueue(Request request, Duration ttl) {
        return enqueue(request, leases.grant(grantRpc(), ttl));
    }

    private Acquisition<Candidate> enqueue(Request request, CompletableFuture<GrantedLease> grant) {
        Acquisition<Candidate> acquired = new Acquisition<>();
        // The lease of an interrupted grant gets no key, and expires.
        grant.whenComplete((lease, failure) -> {
            if (failure == null) {
                acquired.attach(lease);
                new Candidate(this, request, lease, acquired).start();
            } else if (Errors.isTransient(failure)) {
                acquired.completeExceptionally(new RejectedException(
                        Reason.UNAVAILABLE,
                        "cannot create the lock's lease: "
                                + Errors.unwrap(failure).getMessage()));
            } else {
                acquired.completeExceptionally(failure);
            }
        });
        return acquired;
    }
}
