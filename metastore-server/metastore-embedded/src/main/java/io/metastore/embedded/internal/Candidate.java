package io.metastore.embedded.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.primitives.Ints;
import io.metastore.api.LockQueue;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A place in the queue of a lock or election, with etcd's key layout (client/v3/concurrency). Each candidate creates the key
 * {@code name/leaseId}, and the oldest key holds the lock. A waiter watches its predecessor; the holder watches its own key.
 * A semaphore is the same queue, in which the oldest few keys hold a permit.
 *
 * <p>The Lock service is not used because its waiters lose their place when their member fails. Here every step is idempotent,
 * and is retried for as long as the lease lives.
 */
final class Candidate implements Leadership, Futures.Releasable {
    /** A failover or an election takes less than this. */
    private static final Duration MAX_FAILOVER = Duration.ofSeconds(5);

    private final Rpc rpc;
    private final Request request;
    private final GrantedLease lease;
    private final String key;
    private final CompletableFuture<Candidate> acquired;
    private volatile long createRevision;
    private volatile @Nullable Watch watch;

    /** The parameters of a campaign. {@code onContended} runs whenever the candidate has to wait for another. */
    private record Request(String prefix, String value, int permits, Runnable onContended) {}

    private Candidate(Rpc rpc, Request request, GrantedLease lease, CompletableFuture<Candidate> acquired) {
        this.rpc = rpc.urgent();
        this.request = request;
        this.lease = lease;
        this.key = request.prefix() + Long.toHexString(lease.id());
        this.acquired = acquired;
    }

    /** Completes when the lock is held. Cancelling the result leaves the queue. */
    static Acquisition<Candidate> acquire(Rpc rpc, String name, String value, Duration ttl) {
        return enqueue(rpc.inTrace(), new Request(prefix(name), requireNonNull(value, "value"), 1, () -> {}), ttl);
    }

    /** Like {@link #acquire}, for a lock that several may hold. */
    static Acquisition<Candidate> acquirePermit(Rpc rpc, String name, int permits, Duration ttl) {
        return enqueue(rpc.inTrace(), permitRequest(name, permits, () -> {}), ttl);
    }

    /** The key's value tells later waiters the limit. */
    private static Request permitRequest(String name, int permits, Runnable onContended) {
        if (permits < 1) {
            throw new IllegalArgumentException("the number of permits must be positive: " + permits);
        }
        return new Request(prefix(name), permits == 1 ? "" : Integer.toString(permits), permits, onContended);
    }

    /** Like {@link #acquirePermit}, but cancels the result if the lock is still contended after {@code wait}. */
    static CompletableFuture<Candidate> tryAcquire(Rpc rpc, String name, int permits, Duration ttl, Duration wait) {
        requireNonNull(wait, "wait");
        CompletableFuture<Void> contended = new CompletableFuture<>();
        CompletableFuture<Candidate> acquired =
                enqueue(rpc.inTrace(), permitRequest(name, permits, () -> contended.complete(null)), ttl);
        Future<?> timer = rpc.runtime().schedule(wait, () -> {
            contended.thenRun(() -> acquired.cancel(false));
            failInOutage(rpc, acquired);
        });
        acquired.whenComplete((candidate, failure) -> timer.cancel(false));
        return acquired;
    }

    /** A free lock takes several requests, which may outlast a short wait. They wait for a failover, but not for a longer outage. */
    private static void failInOutage(Rpc rpc, CompletableFuture<Candidate> acquired) {
        if (rpc.invoker().router().outage().compareTo(MAX_FAILOVER) >= 0) {
            acquired.completeExceptionally(new RejectedException(
                    Reason.UNAVAILABLE, "the wait for the lock is over, and no healthy member is reachable"));
        } else if (!acquired.isDone()) {
            rpc.runtime().retryLater(() -> failInOutage(rpc, acquired));
        }
    }

    static CompletableFuture<Optional<String>> leader(Rpc rpc, String name) {
        RangeRequest oldest = byAge(rpc, prefix(name), RangeRequest.SortOrder.ASCEND)
                .setLimit(1)
                .build();
        return waiters(rpc, oldest)
                .thenApply(response -> rpc.namespace().first(response).map(KeyValue::value));
    }

    private static CompletableFuture<RangeResponse> waiters(Rpc rpc, RangeRequest query) {
        return LockQueue.read(query, request -> rpc.call(KVGrpc.getRangeMethod(), request));
    }

    private static String prefix(String name) {
        return Keys.encode(name).toStringUtf8() + "/";
    }

    private static RangeRequest.Builder byAge(Rpc rpc, String prefix, RangeRequest.SortOrder order) {
        return rpc.namespace()
                .prefix(prefix)
                .range()
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(order);
    }

    private static Acquisition<Candidate> enqueue(Rpc rpc, Request request, Duration ttl) {
        Acquisition<Candidate> acquired = new Acquisition<>();
        // The lease of an interrupted grant gets no key, and expires.
        GrantedLease.grant(rpc.urgent().repeatable(), ttl).whenComplete((lease, failure) -> {
            if (failure == null) {
                acquired.attach(lease);
                new Candidate(rpc, request, lease, acquired).start();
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

    private void start() {
        acquired.whenComplete((candidate, failure) -> {
            if (failure != null) {
                release();
            }
        });
        lease.lifetime().whenComplete((done, closed) -> {
            closeWatch();
            fail(closed == null ? expired() : closed);
        });
        lease.keepAlive();
        run(this::createKey);
    }

    private void run(Supplier<CompletableFuture<Void>> step) {
        if (lease.lifetime().isDone()) {
            return;
        }
        step.get().whenComplete((done, failure) -> {
            if (failure == null) {
                return;
            }
            if (Errors.isTransient(failure) || Errors.is(failure, Reason.COMPACTED)) {
                rpc.runtime().retryLater(() -> run(step));
            } else {
                fail(failure);
            }
        });
    }

    private CompletableFuture<Void> createKey() {
        Txn create = Txn.when(Condition.absent(key))
                .then(Op.put(key, request.value(), lease), Op.get(key))
                .otherwise(Op.get(key));
        return new KvCalls(rpc.repeatable()).commit(create).thenAccept(result -> {
            createRevision = result.get(key).orElseThrow().createRevision();
            run(this::checkQueue);
        });
    }

    private CompletableFuture<Void> checkQueue() {
        RangeRequest selfAndPredecessors = byAge(rpc, request.prefix(), RangeRequest.SortOrder.DESCEND)
                .setMaxCreateRevision(createRevision)
                .setLimit(request.permits() + 1L)
                .build();
        return waiters(rpc, selfAndPredecessors)
                .thenCompose(queue -> {
                    if (queue.getKvsCount() == 0 || queue.getKvs(0).getCreateRevision() != createRevision) {
                        throw expired();
                    }
                    List<KeyValue> entries = rpc.namespace().all(queue);
                    long next = queue.getHeader().getRevision() + 1;
                    if (entries.size() <= permits(entries)) {
                        acquired.complete(this);
                        return awaitDeletion(entries.subList(0, 1), next);
                    }
                    request.onContended().run();
                    // Older keys do not matter while all of these exist, so a release wakes only the next few waiters.
                    return awaitDeletion(entries.subList(1, entries.size()), next);
                })
                .thenRun(() -> run(this::checkQueue));
    }

    /** The lowest limit applies if the candidates disagree, as they do while a new limit is rolled out. */
    private int permits(List<KeyValue> queue) {
        return queue.stream()
                .map(entry -> requireNonNullElse(Ints.tryParse(entry.value()), 1))
                .map(limit -> Math.max(1, limit))
                .reduce(request.permits(), Math::min);
    }

    /** Completes when any of the keys is deleted. */
    private CompletableFuture<Void> awaitDeletion(List<KeyValue> entries, long fromRevision) {
        Set<String> keys = entries.stream().map(KeyValue::key).collect(Collectors.toSet());
        Keys watched = keys.size() == 1
                ? rpc.namespace().single(entries.get(0).key())
                : rpc.namespace().prefix(request.prefix());
        CompletableFuture<Void> deleted = new CompletableFuture<>();
        Consumer<WatchEvent> listener = event -> {
            if (event.isDelete() && keys.contains(event.key())) {
                if (event.key().equals(key)) {
                    fail(expired()); // the successor already holds the lock
                }
                deleted.complete(null);
            }
        };
        return ResumingWatch.openInternal(rpc, watched, fromRevision, listener).thenCompose(opened -> {
            watch = opened;
            deleted.thenRun(opened::close);
            if (lease.lifetime().isDone()) {
                opened.close();
            }
            return opened.whenClosedInternally();
        });
    }

    private void closeWatch() {
        Watch open = watch;
        if (open != null) {
            open.close();
        }
    }

    private void fail(Throwable failure) {
        acquired.completeExceptionally(failure);
        // A holder only stops renewing. Revoking would admit the next holder before the application has reacted.
        lease.lifetime().complete(null);
    }

    private RejectedException expired() {
        return new RejectedException(Reason.LEASE_NOT_FOUND, "the lease or key of the waiter " + key + " is gone");
    }

    @Override
    public Condition guard() {
        return Condition.createdAt(key, createRevision);
    }

    @Override
    public long fencingToken() {
        return createRevision;
    }

    @Override
    public Lease lease() {
        return lease;
    }

    @Override
    public boolean isHeld() {
        return lease.isAlive();
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return lease.whenLost();
    }

    @Override
    public boolean proclaim(String value) {
        return Futures.await(new KvCalls(rpc.outsideTrace()).replaceIf(guard(), value.getBytes(UTF_8)));
    }

    @Override
    public void release() {
        lease.release();
    }

    @Override
    public void close() {
        lease.close();
    }
}
