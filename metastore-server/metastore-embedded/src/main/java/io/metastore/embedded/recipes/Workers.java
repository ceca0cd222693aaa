package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.work.Runs;
import io.metastore.embedded.internal.work.WorkGroup.Role;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * The threads that {@link WorkQueue#consume} has started. They keep the JVM running until they or their queue or client are closed, also
 * at a size of zero. Thread-safe.
 */
public final class Workers implements AutoCloseable {
    /** Runs one job. Several threads call it at once. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Returning completes the job, unless the handler has called {@code complete} or {@code close} itself, or a stop has
         * interrupted it. Throwing fails the attempt, and a {@link JobFailedException} also decides about the next one.
         */
        void handle(Claim job) throws Exception;
    }

    final WorkQueue queue;
    final int maxAttempts;
    final Handler handler;
    final Runs runs;

    // Guarded by this.
    private final Set<Worker> threads = new HashSet<>();
    private int size;
    private int threadsStarted;

    Workers(WorkQueue queue, int maxAttempts, Handler handler) {
        this.queue = queue;
        this.maxAttempts = maxAttempts;
        this.handler = handler;
        this.runs = Runs.of(queue.unwrapped, queue.keys.prefix(), Role.WORK, Clients.workGroupOf(queue.unwrapped));
    }

    /**
     * Sets how many jobs may run at once, and returns without waiting. Running jobs continue, and zero starts no others. Has no effect
     * after {@link #close()}.
     */
    public synchronized void resize(int workers) {
        if (workers < 0) {
            throw new IllegalArgumentException("the number of workers must not be negative: " + workers);
        }
        size = workers;
        runs.setLimit(workers);
        while (threads.size() < wantedThreads()) {
            Worker worker = new Worker(this);
            worker.launchInForeground("metastore-worker-" + ++threadsStarted);
            threads.add(worker);
        }
    }

    /** An empty pool keeps a thread, because a service that only runs jobs would otherwise exit. */
    private int wantedThreads() {
        return runs.isClosed() ? 0 : Math.max(1, size);
    }

    synchronized boolean leaveIfSurplus(Worker worker) {
        return threads.size() > wantedThreads() && threads.remove(worker);
    }

    /**
     * Stops taking jobs, and waits for the running ones however long they take. An interrupt ends that wait, but not the jobs. Without a
     * quorum, it interrupts the completion of a job after three seconds. In a handler it returns at once. Idempotent.
     */
    @Override
    public void close() {
        close(Runs.NO_TIME_LIMIT);
    }

    /** Like {@link #close()}, but interrupts the handlers that are still running after {@code limit}, and returns within about a second. */
    public void close(Duration limit) {
        requireNonNull(limit, "limit");
        stop();
        if (!Worker.IN_HANDLER.isBound()) {
            runs.awaitRunning(limit);
            if (!Thread.currentThread().isInterrupted()) {
                queue.forget(this);
            }
        }
    }

    synchronized void stop() {
        runs.close();
        threads.forEach(Recipe::beginClose);
        threads.clear();
    }
}
