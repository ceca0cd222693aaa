package io.metastore.raft.internal.rpc;

import java.util.ArrayDeque;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Runs tasks one after the other, in order, on threads of a shared pool. */
final class SerialExecutor implements Executor {

    private final Executor pool;
    private final int maxQueued;

    // ---- under the lock
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private boolean running;

    SerialExecutor(Executor pool, int maxQueued) {
        this.pool = pool;
        this.maxQueued = maxQueued;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (tasks) {
            if (tasks.size() >= maxQueued) {
                throw new RejectedExecutionException(
                        String.format(Locale.ROOT, "%d tasks are already queued", maxQueued));
            }
            tasks.add(task);
            if (running) {
                return;
            }
            running = true;
        }
        try {
            pool.execute(this::run);
        } catch (RejectedExecutionException e) {
            synchronized (tasks) {
                running = false;
                tasks.clear();
            }
            throw e;
        }
    }

    /** Whether all tasks have finished, so that the only submitter can run its next one itself. */
    boolean isIdle() {
        synchronized (tasks) {
            return !running;
        }
    }

    private void run() {
        while (true) {
            Runnable task;
            synchronized (tasks) {
                task = tasks.poll();
                if (task == null) {
                    running = false;
                    return;
                }
            }
            task.run();
        }
    }
}
