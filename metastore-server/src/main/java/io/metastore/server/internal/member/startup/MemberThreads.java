package io.metastore.server.internal.member.startup;

import io.metastore.internal.concurrent.GuardedWorker;
import io.metastore.server.internal.replication.BlockingCalls;
import io.metastore.server.internal.replication.LoopContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Owns a member's executors and names each thread after its role. A thread starts with its first task. */
final class MemberThreads implements AutoCloseable {
    private static final int ADMIN_QUEUE = 64;
    private static final long GRID_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final String prefix;
    private final Thread.UncaughtExceptionHandler onDeath;
    private final List<ExecutorService> executors = new ArrayList<>();
    private final ScheduledExecutorService timer;
    private final LoopContext replies;
    private final ExecutorService admin;
    private final BlockingCalls blocking;

    /**
     * @param prefix the start of every thread name
     * @param onDeath called when a thread dies of an exception, because the member cannot work without it
     */
    MemberThreads(String prefix, Thread.UncaughtExceptionHandler onDeath) {
        this.prefix = prefix;
        this.onDeath = onDeath;
        this.timer = newTimer("maintenance");
        this.replies = LoopContext.shared(pool("reply", 1, Integer.MAX_VALUE));
        this.admin = pool("admin", 1, ADMIN_QUEUE);
        this.blocking = new BlockingCalls(factory("call"));
        executors.add(blocking.threads());
    }

    /** Runs short periodic and delayed tasks. */
    ScheduledExecutorService timer() {
        return timer;
    }

    /** Completes calls that have no event loop, such as in-process calls. */
    LoopContext replies() {
        return replies;
    }

    /** Runs slow maintenance tasks, one at a time. */
    ExecutorService admin() {
        return admin;
    }

    /** Runs rare calls that wait. */
    BlockingCalls blocking() {
        return blocking;
    }

    String prefix() {
        return prefix;
    }

    /** Creates a fixed-size pool that rejects tasks when its queue is full. */
    ExecutorService pool(String role, int threads, int queued) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, 30, TimeUnit.SECONDS, new LinkedBlockingQueue<>(queued), factory(role));
        pool.allowCoreThreadTimeOut(true);
        executors.add(pool);
        return pool;
    }

    /** Creates a thread for the blocking part of a task that {@link #repeat} runs. */
    GuardedWorker worker(String role) {
        return new GuardedWorker(pool(role, 1, 1));
    }

    private ScheduledExecutorService newTimer(String role) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, factory(role));
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        executors.add(executor);
        return executor;
    }

    /**
     * Runs the task periodically until the member stops. An exception is fatal: it cancels the task, and the member would
     * otherwise look healthy without it.
     */
    void repeat(Duration pause, Runnable task) {
        var _ = timer.schedule(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | Error failure) {
                        onDeath.uncaughtException(Thread.currentThread(), failure);
                        throw failure;
                    }
                    repeat(pause, task); // after close, the timer rejects this
                },
                alignedDelay(pause.toNanos()),
                TimeUnit.NANOSECONDS);
    }

    /** Rounds the due time to a common grid, so that one wake-up runs many tasks. */
    private static long alignedDelay(long pause) {
        long grid = pause % GRID_NANOS == 0 ? GRID_NANOS : GRID_NANOS / 2;
        if (pause % grid != 0) {
            return pause;
        }
        return pause + grid / 2 - Math.floorMod(System.nanoTime() + grid / 2, grid);
    }

    ThreadFactory factory(String role) {
        return Thread.ofPlatform()
                .daemon()
                .name(prefix + role + "-", 0)
                .uncaughtExceptionHandler(onDeath)
                .factory();
    }

    @Override
    public void close() {
        executors.forEach(ExecutorService::shutdownNow);
        long deadline = System.nanoTime() + Duration.ofSeconds(2).toNanos();
        try {
            for (ExecutorService executor : executors) {
                if (!executor.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                    return; // daemon threads do not keep the JVM alive
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
