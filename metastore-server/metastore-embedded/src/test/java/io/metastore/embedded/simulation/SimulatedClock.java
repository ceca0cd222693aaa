package io.metastore.embedded.simulation;

import java.time.Duration;
import java.util.Comparator;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * A clock that advances only while all its threads wait, so a busy or stalled machine changes no duration. It runs no faster than real
 * time, because the wait for a lock takes real time. Thread-safe.
 */
final class SimulatedClock implements AutoCloseable {
    private static final long MIN_STEP_NANOS = 250_000;
    private static final long MAX_STEP_NANOS = 5_000_000;

    private record Sleeper(long untilNanos, CompletableFuture<Void> woken) {}

    private final Queue<Thread> threads = new ConcurrentLinkedQueue<>();
    private final Queue<Sleeper> sleepers =
            new PriorityBlockingQueue<>(1, Comparator.comparingLong(Sleeper::untilNanos));
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile long nanos;

    SimulatedClock() {
        Thread.ofPlatform().daemon().start(this::run);
    }

    /** Returns a thread for which the clock waits. */
    Thread newThread(Runnable task) {
        Thread thread = Thread.ofVirtual().unstarted(task);
        threads.add(thread);
        return thread;
    }

    long nanoTime() {
        return nanos;
    }

    /** Ignores interrupts, and returns at once after {@link #close}. */
    void sleep(Duration pause) {
        Sleeper sleeper = new Sleeper(nanos + pause.toNanos(), new CompletableFuture<>());
        sleepers.add(sleeper);
        CompletableFuture.anyOf(sleeper.woken(), closed).join();
    }

    private void run() {
        while (!closed.isDone()) {
            boolean isBusy = threads.stream().anyMatch(thread -> thread.getState() == Thread.State.RUNNABLE);
            LockSupport.parkNanos(isBusy ? MIN_STEP_NANOS : advance());
        }
    }

    /** Moves towards the next sleeper's time, and returns the step. */
    private long advance() {
        long step = Math.clamp(nextWakeNanos() - nanos, MIN_STEP_NANOS, MAX_STEP_NANOS);
        nanos = nanos + step;
        while (nextWakeNanos() <= nanos) {
            sleepers.remove().woken().complete(null);
        }
        return step;
    }

    private long nextWakeNanos() {
        Sleeper next = sleepers.peek();
        return next == null ? Long.MAX_VALUE : next.untilNanos();
    }

    @Override
    public void close() {
        closed.complete(null);
    }
}
