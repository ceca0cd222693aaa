package io.metastore.embedded.recipes;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.TxnResult;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.recipes.QueueView.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Claims jobs for the workers of one process. A consumer that finds no job, or loses one to another consumer, waits for a lock,
 * and only its holder claims. So a new job causes one request, however many processes are idle.
 */
final class QueueConsumer extends Recipe {
    /** Each job takes two conditions and two operations, of 128 by default. */
    private static final int MAX_BATCH = 32;
    /** If jobs stay free for this long, the lock's holder may be dead, and the other consumers stop waiting for it. */
    private static final Duration HOLDER_GRACE = Duration.ofSeconds(1);
    /** How long a poll outlasts its wait while the consumer loads the queue or claims a job. */
    private static final Duration POLL_GRACE = Duration.ofSeconds(5);

    private static final Duration POLL_STEP = Duration.ofMillis(10);
    private static final Set<Reason> TRANSIENT = Set.of(Reason.UNAVAILABLE, Reason.COMPACTED, Reason.LEASE_NOT_FOUND);

    private final MetaStoreClient client;
    private final AsyncMetaStoreClient async;
    private final QueueKeys keys;
    private final Duration ttl;
    private final QueueView view;
    private final Queue<CompletableFuture<Claim>> workers = new ConcurrentLinkedQueue<>();

    private volatile CompletableFuture<Boolean> changed = new CompletableFuture<>();
    private volatile @Nullable Lease lease;
    private volatile @Nullable CompletableFuture<Lock> turn;
    private volatile boolean claiming;
    private volatile boolean timerSet;
    private volatile boolean stopped;

    // Confined to the recipe's thread.
    private int batchSize = MAX_BATCH;

    QueueConsumer(MetaStoreClient client, QueueKeys keys, Duration ttl) {
        super(client, keys.prefix());
        this.client = client;
        this.async = client.withLockTtl(ttl).async();
        this.keys = keys;
        this.ttl = ttl;
        this.view = new QueueView(keys);
    }

    /** Waits for a job; without a limit if {@code wait} is null. */
    Optional<Claim> take(@Nullable Duration wait) throws InterruptedException {
        CompletableFuture<Claim> worker = new CompletableFuture<>();
        workers.add(worker);
        wake();
        if (stopped) {
            failWorkers(closedError());
        }
        try {
            if (wait == null) {
                worker.get();
            } else {
                poll(worker, wait);
            }
        } catch (ExecutionException reportedBelow) {
            // Futures.await adds the caller's stack.
        } catch (InterruptedException interrupted) {
            if (!withdraw(worker)) {
                var unused = worker.thenAccept(Claim::close);
            }
            throw interrupted;
        }
        return withdraw(worker) ? Optional.empty() : Optional.of(Futures.await(worker));
    }

    private void poll(CompletableFuture<Claim> worker, Duration wait) throws InterruptedException, ExecutionException {
        boolean done = isDoneWithin(worker, wait);
        for (long steps = POLL_GRACE.dividedBy(POLL_STEP); !done && steps > 0 && mayFindJob(); steps--) {
            done = isDoneWithin(worker, POLL_STEP);
        }
    }

    private boolean mayFindJob() {
        return isStarting() || view.backlogNanos() > 0 || claiming;
    }

    private static boolean isDoneWithin(CompletableFuture<?> worker, Duration wait)
            throws InterruptedException, ExecutionException {
        try {
            worker.get(TimeUnit.NANOSECONDS.convert(wait), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException notYet) {
            return false;
        }
    }

    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    private boolean withdraw(CompletableFuture<Claim> worker) {
        boolean withdrawn = worker.cancel(false);
        if (withdrawn) {
            workers.remove(worker);
            wake();
        }
        return withdrawn;
    }

    private void wake() {
        changed.complete(true);
    }

    @Override
    void runOnce() {
        try {
            List<KeyValue> listing = new ArrayList<>();
            long revision = scan(async, Query.prefix(keys.prefix()).keysOnly(), listing::add);
            // A listing without values also lacks the leases.
            scan(async, Query.prefix(keys.claim("")).atRevision(revision), listing::add);
            view.reset(listing);
            listing.clear();
            try (Watch watch = await(async.watchPrefixRevisions(keys.prefix(), revision + 1, this::apply))) {
                CompletableFuture<Void> closed = watch.whenClosed();
                var unused = closed.whenComplete((done, failure) -> wake());
                markReady();
                while (!isClosing()) {
                    CompletableFuture<Boolean> signal = new CompletableFuture<>();
                    changed = signal;
                    if (closed.isDone()) {
                        await(closed);
                        return;
                    }
                    if (!dispatch()) {
                        await(signal);
                    }
                }
            }
        } catch (RejectedException rejected) {
            if (!TRANSIENT.contains(rejected.reason())) {
                failWorkers(rejected);
            }
            throw rejected;
        }
    }

    private void apply(List<WatchEvent> events) {
        synchronized (view) { // a completed job must not look free between the deletions of its claim and its key
            events.forEach(event ->
                    view.apply(event.key(), event.revision(), event.current().orElse(null)));
        }
        wake();
    }

    /** Returns false if there is nothing to do until the queue or the waiting workers change. */
    private boolean dispatch() {
        for (Entry claim : view.takeAbandoned()) {
            String key = keys.claim(claim.id());
            await(async.commit(
                    Txn.when(Condition.createdAt(key, claim.revision())).then(Op.delete(key))));
        }
        int demand = workers.size();
        if (demand == 0) {
            if (view.idleConsumers() > 1) {
                leaveLine();
            }
            return false;
        }
        List<Entry> jobs = view.oldestFree(Math.min(demand, batchSize));
        if (!jobs.isEmpty() && mayClaim() && claim(jobs)) {
            return true;
        }
        if (turn == null) {
            CompletableFuture<Lock> joined = async.lock(keys.line());
            turn = joined;
            var unused = joined.whenComplete((lock, failure) -> wake());
        }
        return false;
    }

    private boolean mayClaim() {
        CompletableFuture<Lock> place = turn;
        if (place == null) {
            return true;
        }
        if (place.isDone()) {
            if (place.isCompletedExceptionally() || !place.join().isHeld()) {
                leaveLine();
            }
            return true;
        }
        Duration left = HOLDER_GRACE.minusNanos(view.backlogNanos());
        if (left.isNegative() || view.idleConsumers() == 0) {
            return true;
        }
        if (!timerSet) {
            timerSet = true;
            callbacks.executeAfter(left, () -> {
                timerSet = false;
                wake();
            });
        }
        return false;
    }

    private void leaveLine() {
        CompletableFuture<Lock> place = turn;
        turn = null;
        if (place != null && !place.cancel(false)) {
            var unused = place.thenAcceptAsync(Lock::close, callbacks);
        }
    }

    /** Returns false if another consumer has claimed one of the jobs. Its claim then arrives through the watch. */
    private boolean claim(List<Entry> jobs) {
        claiming = true;
        try {
            Lease current = liveLease();
            List<Condition> free = new ArrayList<>();
            List<Op> operations = new ArrayList<>();
            for (Entry job : jobs) {
                free.add(Condition.modifiedAt(keys.job(job.id()), job.revision()));
                free.add(Condition.absent(keys.claim(job.id())));
                operations.add(Op.put(keys.claim(job.id()), "", current));
                operations.add(Op.get(keys.job(job.id())));
            }
            TxnResult result = await(async.commit(new Txn(free, operations, List.of())));
            if (result.succeeded()) {
                jobs.forEach(job -> handOver(result.get(keys.job(job.id())).orElseThrow(), current, result.revision()));
            }
            return result.succeeded();
        } catch (RejectedException rejected) {
            if (rejected.reason() == Reason.INVALID_REQUEST && jobs.size() > 1) {
                batchSize = jobs.size() / 2; // the values are large, or the cluster allows fewer operations
                return true;
            }
            if (rejected.reason() == Reason.LEASE_NOT_FOUND) {
                closeLease();
            }
            throw rejected;
        } finally {
            claiming = false;
        }
    }

    private void handOver(KeyValue job, Lease current, long revision) {
        Claim claim = new Claim(client, keys, job, current, revision, returned -> {
            view.onReturned(new Entry(returned.id(), revision));
            wake();
        });
        view.onClaimed(new Entry(claim.id(), revision));
        for (CompletableFuture<Claim> worker = workers.poll(); worker != null; worker = workers.poll()) {
            if (worker.complete(claim)) {
                return;
            }
        }
        claim.close();
    }

    /** A lost lease is left to expire, because workers may still complete its claims. */
    private Lease liveLease() {
        Lease current = lease;
        if (current == null || !current.isAlive()) {
            current = await(async.grantLease(ttl)).keepAlive();
            lease = current;
            view.setLease(current.id());
        }
        return current;
    }

    private void failWorkers(RejectedException cause) {
        for (CompletableFuture<Claim> worker = workers.poll(); worker != null; worker = workers.poll()) {
            worker.completeExceptionally(cause);
        }
    }

    private static RejectedException closedError() {
        return new RejectedException(Reason.CLOSED, "the queue or its client is closed");
    }

    private void closeLease() {
        Lease current = lease;
        if (current != null) {
            current.close();
        }
    }

    @Override
    void release() {
        stopped = true;
        failWorkers(closedError());
        CompletableFuture<Lock> place = turn;
        if (place != null && !place.cancel(false)) {
            var unused = place.thenAccept(Lock::close);
        }
        closeLease();
    }
}
