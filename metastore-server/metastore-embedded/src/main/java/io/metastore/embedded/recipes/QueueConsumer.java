package io.metastore.embedded.recipes;

import com.google.common.collect.Comparators;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.Session;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.queue.Claims;
import io.metastore.embedded.internal.queue.Claims.Claimed;
import io.metastore.embedded.internal.queue.QueueKeys;
import io.metastore.embedded.internal.queue.QueueView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims jobs for the workers of one process. A consumer that finds no job, or loses one to another consumer, waits for a lock,
 * and only its holder claims. So a new job causes one request, however many processes are idle.
 */
final class QueueConsumer extends Recipe {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConsumer.class);

    /** Bounds how late a delayed job is after the clock has changed. */
    private static final long MAX_SLEEP_MILLIS = 1000;

    /** If jobs stay free for this long, the lock's holder may be dead, and the other consumers stop waiting for it. */
    private static final Duration HOLDER_GRACE = Duration.ofSeconds(1);
    /** How long a poll outlasts its wait while the consumer loads the queue or claims a job. */
    private static final Duration POLL_GRACE = Duration.ofSeconds(5);

    private static final long TRANSIENT_PAUSE_MILLIS = 100;
    private static final Duration POLL_STEP = Duration.ofMillis(10);
    private static final Set<Reason> TRANSIENT = Set.of(Reason.UNAVAILABLE, Reason.COMPACTED, Reason.LEASE_NOT_FOUND);

    final QueueView view;
    final Claims claims;
    private final WorkQueue queue;
    private final AsyncMetaStoreClient async;
    private final Session session;
    private final QueueKeys keys;
    private final Queue<CompletableFuture<Claimed>> workers = new ConcurrentLinkedQueue<>();
    private volatile CompletableFuture<Boolean> changed = new CompletableFuture<>();
    private volatile @Nullable CompletableFuture<Lock> turn;
    private volatile boolean claiming;
    private volatile boolean stopped;
    private volatile RejectedException lastFailure = closedError();

    /** Confined to the consumer's thread. */
    private boolean lastClaimFailed;

    QueueConsumer(WorkQueue queue) {
        super(queue.unwrapped, queue.keys.prefix());
        this.queue = queue;
        this.async = unwrapped.withLockTtl(queue.ttl).async();
        this.session = Clients.sessionOf(unwrapped);
        this.keys = queue.keys;
        this.view = new QueueView(keys);
        this.claims = new Claims(session, keys, view, queue.ttl);
    }

    /** Waits for a job; without a limit if {@code wait} is null. */
    Optional<Claim> take(@Nullable Duration wait) throws InterruptedException {
        CompletableFuture<Claimed> worker = new CompletableFuture<>();
        workers.add(worker);
        wake();
        if (stopped) {
            failWorkers(isClosing() ? closedError() : lastFailure);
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
                var _ = worker.thenAccept(claims::onUnwanted);
            }
            throw interrupted;
        }
        return withdraw(worker) ? Optional.empty() : Optional.of(new Claim(queue, claims, Futures.await(worker)));
    }

    private void poll(CompletableFuture<Claimed> worker, Duration wait)
            throws InterruptedException, ExecutionException {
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
    private boolean withdraw(CompletableFuture<Claimed> worker) {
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
            scan(async, Query.prefix(keys.state("")).atRevision(revision), listing::add);
            scan(async, Query.prefix(keys.line() + "/").atRevision(revision), listing::add);
            view.reset(listing, revision);
            claims.markRunning();
            listing.clear();
            try (Watch watch = await(watchFrom(revision + 1))) {
                CompletableFuture<Void> closed = watch.whenClosed();
                var _ = closed.whenComplete((done, failure) -> wake());
                markReady();
                while (!isClosing() && !view.isAmbiguous()) {
                    CompletableFuture<Boolean> signal = new CompletableFuture<>();
                    changed = signal;
                    if (closed.isDone()) {
                        await(closed);
                        return;
                    }
                    if (!dispatch()) {
                        awaitAtMost(signal, sleepTime());
                    }
                }
            }
        } catch (RuntimeException | Error failure) {
            report(failure);
            throw failure;
        }
    }

    /** The events may lack large values. */
    private CompletableFuture<Watch> watchFrom(long revision) {
        Keys all = session.kv().namespace().prefix(keys.prefix());
        return Futures.deliver(session.watches().openRecords(all, revision, this::apply), callbacks);
    }

    /** The waiting workers outlast an outage, but not a rejection that would be repeated. */
    private void report(Throwable failure) {
        lastFailure = failure instanceof MetaStoreException known
                ? Errors.withoutEffect(known)
                : new RejectedException(Reason.OTHER, "the queue's consumer has failed: " + failure);
        if (failure instanceof RejectedException rejected && !TRANSIENT.contains(rejected.reason())) {
            failWorkers(rejected);
        }
    }

    private void apply(List<WatchEvent> events) {
        view.apply(events);
        wake();
    }

    /** Returns false if there is nothing to do until the queue or the waiting workers change, or some time has passed. */
    private boolean dispatch() {
        claims.cleanUp(this::wake);
        int ready = view.readyCount();
        if (workers.isEmpty()) {
            // An idle holder stays, so that a loop of polls writes nothing.
            if (ready > 0) {
                yieldTurn();
            }
            return false;
        }
        try {
            if (ready > 0 && mayClaim(ready) && claim()) {
                if (workers.isEmpty()) {
                    yieldTurn();
                }
                return true;
            }
        } catch (MetaStoreException failure) {
            pauseAfter(failure);
            return true;
        }
        if (turn == null) {
            CompletableFuture<Lock> joined = async.lock(keys.line());
            turn = joined;
            var _ = joined.whenComplete((lock, failure) -> wake());
        }
        return false;
    }

    /** A failed claim leaves the watch intact, so the view needs no new listing. If the claim was applied, the watch reports it as a leftover. */
    private void pauseAfter(MetaStoreException failure) {
        if (failure.reason() == Reason.CLOSED || failure.reason() == Reason.UNAUTHENTICATED) {
            throw failure;
        }
        report(failure);
        if (!lastClaimFailed) {
            LOG.warn("cannot claim a job queue={} error={}", keys.prefix(), failure.getMessage());
        }
        lastClaimFailed = true;
        pause(TRANSIENT.contains(failure.reason()) ? TRANSIENT_PAUSE_MILLIS : MAX_SLEEP_MILLIS);
    }

    /** Until the next delayed job is due, or the holder's grace has passed. */
    private Duration sleepTime() {
        Duration untilDue = Duration.ofMillis(Math.min(view.millisUntilDue(), MAX_SLEEP_MILLIS));
        Duration grace = HOLDER_GRACE.minusNanos(view.backlogNanos());
        return grace.isNegative() ? untilDue : Comparators.min(untilDue, grace);
    }

    private boolean mayClaim(int ready) {
        CompletableFuture<Lock> place = turn;
        if (place != null
                && place.isDone()
                && (place.isCompletedExceptionally() || !place.join().isHeld())) {
            leaveLine();
            return true;
        }
        return place == null
                || (place.state() == Future.State.SUCCESS
                        && view.hasSeenHandoverTo(place.join().fencingToken()))
                || ready >= view.idleConsumers()
                || view.backlogNanos() > HOLDER_GRACE.toNanos();
    }

    private void yieldTurn() {
        CompletableFuture<Lock> place = turn;
        if (place != null && place.isDone() && view.idleConsumers() > 1) {
            leaveLine();
        }
    }

    private void leaveLine() {
        CompletableFuture<Lock> place = turn;
        turn = null;
        if (place != null && !place.cancel(false)) {
            var _ = place.thenAcceptAsync(Lock::close, callbacks);
        }
    }

    /** Returns false if other consumers were faster. Their claims then arrive through the watch. */
    private boolean claim() {
        claiming = true;
        try {
            List<Claimed> won = claims.claim(workers.size(), this::await);
            lastClaimFailed = false;
            won.forEach(this::handOver);
            return !won.isEmpty();
        } finally {
            claiming = false;
        }
    }

    private void handOver(Claimed claim) {
        for (CompletableFuture<Claimed> worker = workers.poll(); worker != null; worker = workers.poll()) {
            if (worker.complete(claim)) {
                return;
            }
        }
        claims.onUnwanted(claim);
    }

    private void failWorkers(RejectedException cause) {
        for (CompletableFuture<Claimed> worker = workers.poll(); worker != null; worker = workers.poll()) {
            worker.completeExceptionally(cause);
        }
    }

    private static RejectedException closedError() {
        return new RejectedException(Reason.CLOSED, "the queue or its client is closed");
    }

    @Override
    void release() {
        stopped = true;
        failWorkers(isClosing() ? closedError() : lastFailure);
        CompletableFuture<Lock> place = turn;
        if (place != null && !place.cancel(false)) {
            var _ = place.thenAccept(Lock::close);
        }
        claims.stop();
    }
}
