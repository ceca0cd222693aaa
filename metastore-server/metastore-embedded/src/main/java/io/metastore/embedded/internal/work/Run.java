package io.metastore.embedded.internal.work;

import io.metastore.embedded.client.ConnectionState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A job, a run of a periodic task, or the time in which a latch or registration is active, on the thread that has begun it. It is idle
 * until {@link #markBusy}. No interrupt for this run reaches the thread's next one. Thread-safe.
 */
public final class Run implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Run.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    /** Lets an interrupted run return its job or release its lock. */
    private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(1);

    /** How long a stop waits for a quorum to record finished work. Longer than most elections. */
    private static final Duration OUTAGE_GRACE = Duration.ofSeconds(3);

    private final Runs owner;
    private final Thread thread = Thread.currentThread();
    private final CountDownLatch finished = new CountDownLatch(1);
    private final CompletableFuture<Void> paused = new CompletableFuture<>();

    // Guarded by this.
    private boolean idle = true;
    private BooleanSupplier isRecording = () -> false;
    private @Nullable Long recordingNanos;
    private @Nullable Long interruptNanos;

    Run(Runs owner) {
        this.owner = owner;
    }

    /** Completes when the group stops. Dependent stages must not block. */
    public CompletableFuture<Void> whenPaused() {
        return paused;
    }

    /** From now on, a stop waits for this run. {@code isRecording} is true while the run only writes its result to the store. */
    public synchronized void markBusy(BooleanSupplier isRecording) {
        this.idle = false;
        this.isRecording = isRecording;
        if (!wasInterrupted()) {
            var _ = Thread.interrupted(); // meant for the idle run
        }
    }

    /** Whether a stop has run out of time, and interrupted this run. */
    public synchronized boolean wasInterrupted() {
        return interruptNanos != null;
    }

    @Override
    public void close() {
        synchronized (this) {
            idle = false;
            finished.countDown();
            var _ = Thread.interrupted(); // the application may have left the flag set
        }
        owner.onFinished(this);
    }

    synchronized void interruptIfIdle() {
        if (idle) {
            thread.interrupt();
        }
    }

    /** Waits for the runs, and interrupts those that outlast the limit. An interrupt of the caller ends the wait, but no run. */
    static void awaitAll(List<Run> runs, Duration limit) {
        long start = System.nanoTime();
        List<Run> pending = new ArrayList<>(runs);
        pending.removeIf(run -> !run.isAwaited());
        try {
            while (!pending.isEmpty()) {
                if (!pending.getFirst().finished.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                    pending.removeIf(Run::isExitingJvm);
                }
                for (Run run : pending) {
                    if (hasPassed(limit, start)) {
                        run.interrupt("the stop has reached its time limit");
                    } else if (run.cannotRecord()) {
                        run.interrupt("no quorum can record its result");
                    }
                }
                pending.removeIf(run -> !run.isAwaited());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized boolean isAwaited() {
        return finished.getCount() > 0
                && !thread.equals(Thread.currentThread())
                && (interruptNanos == null || !hasPassed(INTERRUPT_GRACE, interruptNanos));
    }

    /** A run that calls System.exit waits for the shutdown hook that is stopping it. */
    private boolean isExitingJvm() {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals("java.lang.Runtime")
                        && frame.getMethodName().equals("exit"));
    }

    private synchronized boolean cannotRecord() {
        if (!isRecording.getAsBoolean()) {
            recordingNanos = null;
        } else if (recordingNanos == null) {
            recordingNanos = System.nanoTime();
        }
        return recordingNanos != null
                && hasPassed(OUTAGE_GRACE, recordingNanos)
                && owner.client.connectionState() != ConnectionState.CONNECTED;
    }

    private synchronized void interrupt(String reason) {
        if (finished.getCount() > 0 && interruptNanos == null) {
            LOG.warn("interrupting a job, task or listener key={} because={}", owner.key, reason);
            interruptNanos = System.nanoTime();
            thread.interrupt();
        }
    }

    private static boolean hasPassed(Duration time, long sinceNanos) {
        return Duration.ofNanos(System.nanoTime() - sinceNanos).compareTo(time) >= 0;
    }
}
