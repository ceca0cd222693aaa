package io.metastore.server.internal.replication;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs a task once after a delay, however often it is armed meanwhile. Costs nothing while idle. Thread-safe. */
public final class RetryTimer {
    private final ScheduledExecutorService timer;
    private final Duration delay;
    private final Runnable task;
    private final AtomicBoolean armed = new AtomicBoolean();

    public RetryTimer(ScheduledExecutorService timer, Duration delay, Runnable task) {
        this.timer = timer;
        this.delay = delay;
        this.task = task;
    }

    public void arm() {
        if (armed.compareAndSet(false, true)) {
            schedule(this::fire, delay);
        }
    }

    /** Runs the task on the timer without the delay. */
    void runSoon() {
        schedule(task, Duration.ZERO);
    }

    private void schedule(Runnable step, Duration after) {
        try {
            var _ = timer.schedule(step, after.toNanos(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closing) {
            // The member retries nothing while it stops.
        }
    }

    private void fire() {
        armed.set(false);
        task.run();
    }
}
