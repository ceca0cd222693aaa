package io.metastore.raft.log;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Runs a task within one period of each change, and stops waking its thread when the changes stop. Thread-safe. */
final class ChangeTimer {
    private final ScheduledExecutorService executor;
    private final long periodMillis;
    private final Runnable task;

    // Guarded by this.
    private boolean changed;
    private boolean scheduled;

    ChangeTimer(ScheduledExecutorService executor, long periodMillis, Runnable task) {
        this.executor = executor;
        this.periodMillis = periodMillis;
        this.task = task;
    }

    /** Creates a daemon thread whose shutdown does not wait for timers. */
    static ScheduledExecutorService newExecutor(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name(name).factory());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    synchronized void changed() {
        changed = true;
        if (!scheduled) {
            schedule();
        }
    }

    private void fire() {
        synchronized (this) {
            scheduled = false;
            if (!changed) {
                return;
            }
            changed = false;
            schedule(); // rearming on the timer thread saves the writer from waking it
        }
        task.run();
    }

    private void schedule() {
        scheduled = true;
        try {
            var _ = executor.schedule(this::fire, periodMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closing) {
            // The owner records its final state when it closes.
        }
    }
}
