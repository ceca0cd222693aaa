package io.metastore.internal.concurrent;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the blocking part of a periodic task on an executor, so that the timer stays free. Jobs neither overlap nor queue, and
 * each sees the writes of the one before. Thread-safe.
 */
public final class GuardedWorker {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedWorker.class);

    /** One run of the task. Interruption means that the member is stopping. */
    public interface Job {
        void run() throws InterruptedException;
    }

    private final Executor executor;
    private final AtomicBoolean busy = new AtomicBoolean();

    public GuardedWorker(Executor executor) {
        this.executor = executor;
    }

    public boolean isBusy() {
        return busy.get();
    }

    /** Starts the job, unless one is running or the member is stopping. Does not block. */
    public void offer(Job job) {
        if (!busy.compareAndSet(false, true)) {
            return;
        }
        try {
            executor.execute(() -> run(job));
        } catch (RejectedExecutionException closing) {
            LOG.debug("the member is stopping", closing);
            busy.set(false);
        }
    }

    private void run(Job job) {
        try {
            job.run();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } finally {
            busy.set(false);
        }
    }
}
