package io.metastore.raft;

import io.metastore.raft.internal.runtime.ReadIndexSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a read until the applied state is linearizable, using ReadIndex. Thread-safe.
 *
 * <p>A sole voter passes immediately. Otherwise one ReadIndex round runs at a time. A read may only use a round that
 * started after it, so reads that arrive during a round share the next one. They then wait for the applied index to
 * reach the read index. Rounds that fail or time out are retried until the read's deadline.
 */
public final class ReadBarrier {

    private static final Logger log = LoggerFactory.getLogger(ReadBarrier.class);

    private static final long RETRY_MILLIS = 20;
    private static final long SWEEP_MILLIS = 200;
    private static final int MAX_WAITING = 1 << 16;
    /** Small enough that time differences do not overflow. */
    private static final long NO_TIMEOUT_NANOS = Long.MAX_VALUE / 2;

    /** @param ofState whether the read must see all entries committed before it */
    private record Read(Runnable ok, Consumer<RaftException> failed, boolean ofState, long deadlineNanos) {

        /** An exception in one callback must not block other reads. */
        void pass() {
            try {
                ok.run();
            } catch (RuntimeException e) {
                log.error("a read failed after its barrier", e);
            }
        }

        /** An exception here must not block other callbacks or shutdown. */
        void fail(RaftException cause) {
            try {
                failed.accept(cause);
            } catch (RuntimeException e) {
                log.error("the failure callback of a read threw an exception", e);
            }
        }
    }

    /** Reads that share a ReadIndex request. */
    private static final class Round {

        final List<Read> reads;
        final long roundDeadlineNanos;
        long index;
        /** Whether later calls of {@link #confirmLead} may rely on this round. */
        boolean reusable = true;

        Round(List<Read> reads, long roundDeadlineNanos) {
            this.reads = reads;
            this.roundDeadlineNanos = roundDeadlineNanos;
        }
    }

    private final ReadIndexSource source;
    private final ScheduledExecutorService timer;
    private final long timeoutNanos;
    private final long roundTimeoutNanos;

    private final Object lock = new Object();

    // ---- under the lock
    /** Reads waiting for the next round. */
    private List<Read> next = new ArrayList<>();

    private @Nullable Round running;
    private boolean retrying;
    /** Whether the last round failed. */
    private boolean failing;
    /** Start time of the last round that a quorum acknowledged. */
    private long lastResponseNanos;

    /** Rounds whose read index has not been applied yet. */
    private final List<Round> awaitingApply = new ArrayList<>();

    private boolean sweepScheduled;
    private boolean closed;
    // ----

    private final LongAdder failures = new LongAdder();
    private final LongAdder slowRounds = new LongAdder();

    /** The lowest index that a read waits for; the apply thread checks only this field. */
    private volatile long awaited = Long.MAX_VALUE;

    ReadBarrier(ReadIndexSource source, ScheduledExecutorService timer, long timeoutNanos, long roundTimeoutNanos) {
        this.source = source;
        this.timer = timer;
        this.timeoutNanos = timeoutNanos;
        this.roundTimeoutNanos = roundTimeoutNanos;
        this.lastResponseNanos = System.nanoTime() - roundTimeoutNanos;
    }

    /** Whether a read can use the applied state now, without {@link #pass}. */
    public boolean isOpen() {
        return source.passesAtOnce();
    }

    /**
     * Runs {@code ok} once the applied state may be read, or {@code failed}. Either may run on this thread before the
     * method returns, or on a thread of Raft, and must not block there.
     */
    public void pass(Runnable ok, Consumer<RaftException> failed) {
        enter(ok, failed, true, timeoutNanos);
    }

    /**
     * Completes, without a timeout, when all entries committed so far are applied locally. Fails if the member stops
     * first.
     */
    public CompletableFuture<Void> catchUp() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        // Retrying a timed read would wait for a newer index each time, which a slow member may never reach in time.
        enter(() -> done.complete(null), done::completeExceptionally, true, NO_TIMEOUT_NANOS);
        return done;
    }

    /**
     * Completes when the entries that are in the local log now have been applied. A new leader may drop them, so it also
     * completes after an election timeout, and when the member stops.
     */
    public CompletableFuture<Void> drainLog() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        Read wait = new Read(
                () -> done.complete(null), late -> done.complete(null), true, System.nanoTime() + roundTimeoutNanos);
        Round round = new Round(new ArrayList<>(List.of(wait)), wait.deadlineNanos);
        round.index = source.lastLogIndex();
        synchronized (lock) {
            if (closed) {
                return CompletableFuture.completedFuture(null);
            }
            awaitingApply.add(round);
            awaited = Math.min(awaited, round.index);
            scheduleSweep();
        }
        passReached(source.appliedIndex());
        return done;
    }

    /**
     * Like {@link #pass}, but only confirms leadership and does not wait for apply. A confirmation is reused for a
     * quarter of the round timeout, or until a peer disconnects, so a successor may have been leader for that long.
     */
    public void confirmLead(Runnable ok, Consumer<RaftException> failed) {
        Runnable onConfirmed = () -> {
            if (source.leads()) {
                ok.run();
            } else {
                failed.accept(
                        new RaftException.Refused(RaftException.Reason.NOT_LEADER, "this member is not the leader"));
            }
        };
        if (hasRecentResponse()) {
            onConfirmed.run();
        } else {
            enter(onConfirmed, failed, false, timeoutNanos);
        }
    }

    private boolean hasRecentResponse() {
        synchronized (lock) {
            return !closed && System.nanoTime() - lastResponseNanos < roundTimeoutNanos / 4;
        }
    }

    private void enter(Runnable ok, Consumer<RaftException> failed, boolean ofState, long withinNanos) {
        if (source.passesAtOnce()) {
            ok.run();
            return;
        }
        Round round = null;
        @Nullable RaftException refused;
        synchronized (lock) {
            refused = closed ? stopped() : next.size() >= MAX_WAITING ? tooMany() : null;
            if (refused == null) {
                next.add(new Read(ok, failed, ofState, System.nanoTime() + withinNanos));
                scheduleSweep();
                round = beginRound();
            }
        }
        if (refused != null) {
            failed.accept(refused);
        }
        requestReadIndex(round);
    }

    /** Returns the next round if one is due. The caller must start it with {@link #requestReadIndex}. */
    private @Nullable Round beginRound() {
        if (running != null || retrying || next.isEmpty()) {
            return null;
        }
        Round round = new Round(next, System.nanoTime() + roundTimeoutNanos);
        next = new ArrayList<>();
        running = round;
        return round;
    }

    private void requestReadIndex(@Nullable Round round) {
        if (round != null) {
            source.findIndex(index -> found(round, index), reason -> retry(round));
        }
    }

    private void found(Round round, long index) {
        Round following;
        List<Read> confirmed = new ArrayList<>();
        synchronized (lock) {
            if (running != round) {
                return;
            }
            running = null;
            failing = false;
            if (round.reusable) {
                lastResponseNanos = round.roundDeadlineNanos - roundTimeoutNanos;
            }
            round.index = index;
            round.reads.removeIf(read -> !read.ofState && confirmed.add(read));
            awaitingApply.add(round);
            awaited = Math.min(awaited, index);
            following = beginRound();
        }
        confirmed.forEach(Read::pass);
        // Read after setting awaited: the apply thread reports any later progress.
        passReached(source.appliedIndex());
        requestReadIndex(following);
    }

    private void passReached(long applied) {
        List<Read> passed;
        synchronized (lock) {
            passed = takeReached(applied);
        }
        passed.forEach(Read::pass);
    }

    private void retry(Round round) {
        synchronized (lock) {
            if (running == round) {
                if (!failing) {
                    failing = true;
                    failures.increment();
                }
                putBack(round);
            }
        }
    }

    private void putBack(Round round) {
        running = null;
        round.reads.addAll(next);
        next = round.reads;
        retrying = true;
        later(this::endRetry, RETRY_MILLIS);
    }

    /** Retries at once, because the previous leader may never respond. */
    void leaderChanged() {
        synchronized (lock) {
            if (running != null) {
                putBack(running);
            }
        }
        later(this::endRetry, 0);
    }

    /** A closed connection can lead to an early election. */
    void forgetConfirmation() {
        synchronized (lock) {
            if (running != null) {
                running.reusable = false;
            }
            lastResponseNanos = System.nanoTime() - roundTimeoutNanos;
        }
    }

    private void endRetry() {
        Round round;
        synchronized (lock) {
            retrying = false;
            round = beginRound();
        }
        requestReadIndex(round);
    }

    /** Called on the apply thread; the reads continue elsewhere. */
    void applied(long index) {
        if (index < awaited) {
            return;
        }
        List<Read> passed;
        synchronized (lock) {
            passed = takeReached(index);
        }
        if (!passed.isEmpty()) {
            later(() -> passed.forEach(Read::pass), 0);
        }
    }

    private List<Read> takeReached(long applied) {
        List<Read> reached = new ArrayList<>();
        long lowest = Long.MAX_VALUE;
        for (Iterator<Round> rounds = awaitingApply.iterator(); rounds.hasNext(); ) {
            Round round = rounds.next();
            if (round.index <= applied) {
                reached.addAll(round.reads);
                rounds.remove();
            } else {
                lowest = Math.min(lowest, round.index);
            }
        }
        awaited = lowest;
        return reached;
    }

    private void scheduleSweep() {
        if (!sweepScheduled) {
            sweepScheduled = true;
            later(this::sweep, SWEEP_MILLIS);
        }
    }

    /** Expires reads, abandons timed-out rounds, and notices entries that were applied without a notification. */
    private void sweep() {
        passReached(source.appliedIndex());
        List<Read> late = new ArrayList<>();
        synchronized (lock) {
            long now = System.nanoTime();
            takeTimedOut(next, now, late);
            awaitingApply.forEach(round -> takeTimedOut(round.reads, now, late));
            awaitingApply.removeIf(round -> round.reads.isEmpty());
            Round pendingRound = running;
            if (pendingRound != null) {
                takeTimedOut(pendingRound.reads, now, late);
                if (now - pendingRound.roundDeadlineNanos >= 0) {
                    slowRounds.increment();
                    putBack(pendingRound);
                }
            }
            sweepScheduled = false;
            if (!next.isEmpty() || !awaitingApply.isEmpty() || running != null) {
                scheduleSweep();
            }
        }
        if (!late.isEmpty()) {
            slowRounds.increment();
        }
        late.forEach(read -> read.fail(
                new RaftException.Refused(RaftException.Reason.TIMEOUT, "no quorum confirmed the read in time")));
    }

    private static void takeTimedOut(List<Read> reads, long now, List<Read> late) {
        reads.removeIf(read -> now - read.deadlineNanos >= 0 && late.add(read));
    }

    private void later(Runnable task, long delayMillis) {
        try {
            var _ = timer.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            // Closing: close() fails the waiting reads.
        }
    }

    /** The number of ReadIndex failures; consecutive failures count once. */
    public long failures() {
        return failures.sum();
    }

    /** The number of times that a ReadIndex round, or the reads waiting for one, timed out. */
    public long slowRounds() {
        return slowRounds.sum();
    }

    private static RaftException tooMany() {
        return new RaftException.Refused(RaftException.Reason.BUSY, "too many requests");
    }

    private static RaftException stopped() {
        return new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped");
    }

    /** Fails all pending and future reads. */
    void close() {
        List<Read> waiting;
        synchronized (lock) {
            closed = true;
            waiting = new ArrayList<>(next);
            next.clear();
            if (running != null) {
                waiting.addAll(running.reads);
                running = null;
            }
            awaitingApply.forEach(round -> waiting.addAll(round.reads));
            awaitingApply.clear();
            awaited = Long.MAX_VALUE;
        }
        waiting.forEach(read -> read.fail(stopped()));
    }
}
