package io.metastore.embedded.internal.locks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.common.primitives.Ints;
import io.metastore.api.rpc.RangeRequest;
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
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.leases.GrantedLease;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A place in the queue of a lock or election, with etcd's key layout (client/v3/concurrency). Each candidate creates the key
 * {@code name/leaseId}, and the oldest key holds the lock. A waiter watches its predecessor; the holder watches its own key.
 * A semaphore is the same queue, in which the oldest few keys hold a permit.
 *
 * <p>The Lock service is not used because its waiters lose their place when their member fails. Here every step is idempotent,
 * and is retried for as long as the lease lives.
 */
public final class Candidate implements Leadership, Futures.Releasable {

    /** With more permits, a waiter watches the whole queue. Its events then cost less than reading and watching so many keys. */
    private static final int MAX_WATCHED_KEYS = 16;

    private final Locks locks;
    private final Rpc rpc;
    private final KvCalls kv;
    private final Request request;
    private final GrantedLease lease;
    private final String key;
    private final CompletableFuture<Candidate> acquired;
    private volatile long createRevision;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    /** The parameters of a campaign. {@code onContended} runs whenever the candidate has to wait for another. */
    record Request(String prefix, String value, int permits, Runnable onContended) {}

    Candidate(Locks caller, Request request, GrantedLease lease, CompletableFuture<Candidate> acquired) {
        this.rpc = caller.rpc().urgent();
        this.locks = caller.via(rpc);
        this.kv = locks.kv();
        this.request = request;
        this.lease = lease;
        this.key = request.prefix() + Long.toHexString(lease.id());
        this.acquired = acquired;
    }

    void start() {
        acquired.whenComplete((candidate, failure) -> {
            if (failure != null) {
                release();
            }
        });
        lease.lifetime().whenComplete((done, closed) -> {
            watches.forEach(Watch::close);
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
        return kv.via(rpc.repeatable()).commit(create).thenAccept(result -> {
            createRevision = result.get(key).orElseThrow().createRevision();
            run(this::checkQueue);
        });
    }

    private CompletableFuture<Void> checkQueue() {
        RangeRequest selfAndPredecessors = locks.byAge(request.prefix(), RangeRequest.SortOrder.DESCEND)
                .setMaxCreateRevision(createRevision)
                .setLimit(request.permits() + 1L)
                .build();
        return locks.waiters(selfAndPredecessors)
                .thenCompose(queue -> {
                    if (queue.getKvsCount() == 0 || queue.getKvs(0).getCreateRevision() != createRevision) {
                        throw expired();
                    }
                    List<KeyValue> entries = kv.namespace().all(queue);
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
        List<Keys> watched = keys.size() <= MAX_WATCHED_KEYS
                ? keys.stream().map(kv.namespace()::single).toList()
                : List.of(kv.namespace().prefix(request.prefix()));
        CompletableFuture<Void> deleted = new CompletableFuture<>();
        Consumer<WatchEvent> listener = event -> {
            if (event.isDelete() && keys.contains(event.key())) {
                if (event.key().equals(key)) {
                    fail(expired()); // the successor already holds the lock
                }
                deleted.complete(null);
            }
        };
        for (Keys each : watched) {
            locks.watches()
                    .openInternal(each, fromRevision, listener)
                    .thenCompose(opened -> {
                        watches.add(opened);
                        deleted.whenComplete((done, failure) -> {
                            watches.remove(opened);
                            opened.close();
                        });
                        if (lease.lifetime().isDone()) {
                            opened.close();
                        }
                        return opened.whenClosedInternally();
                    })
                    .whenComplete((closed, failure) -> {
                        var _ = failure == null ? deleted.complete(null) : deleted.completeExceptionally(failure);
                    });
        }
        return deleted;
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
        return Futures.await(kv.via(rpc.outsideTrace()).replaceIf(guard(), value.getBytes(UTF_8)));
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
