package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.internal.work.Run;
import io.metastore.embedded.internal.work.Runs;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that {@link WorkQueue#consume} has started. They keep the JVM running until they or their queue or client are closed, also
 * at a size of zero. Thread-safe.
 */
public final class Workers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Workers.class);
    private static final Duration ERROR_PAUSE = Duration.ofSeconds(1);

    /** Runs one job. Several threads call it at once. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Returning completes the job, unless the handler has called {@code complete} or {@code close} itself, or a stop has
         * interrupted it. Throwing fails the attempt, and a {@link JobFailedException} also decides about the next one.
         */
        void handle(Claim job) throws Exception;
    }

    private static final class WorkerThread extends Thread {
        WorkerThread(Runnable work, String name) {
            super(work, name);
        }
    }

    private final WorkQueue queue;
    private final int maxAttempts;
    private final Handler handler;
    private final Runs runs;

    // Guarded by this.
    private final Set<Thread> threads = new HashSet<>();
    private int size;
    private int threadsStarted;

    Workers(WorkQueue queue, int size, int maxAttempts, Handler handler) {
        this.queue = queue;
        this.size = size;
        this.maxAttempts = maxAttempts;
        this.handler = handler;
        this.runs = Runs.of(queue.client, queue.keys.prefix(), Clients.workGroupOf(queue.client));
    }

    synchronized void start() {
        resize(size);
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
            Thread thread = new WorkerThread(this::work, "metastore-worker-" + ++threadsStarted);
            thread.setDaemon(false);
            thread.start();
            threads.add(thread);
        }
    }

    /** An empty pool keeps a thread, because a service that only runs jobs would otherwise exit. */
    private int wantedThreads() {
        return runs.isClosed() ? 0 : Math.max(1, size);
    }

    private void work() {
        try {
            while (!leaveIfSurplus()) {
                if (runs.awaitAdmission()) {
                    runs.tryBegin().ifPresent(this::takeAndRun);
                } else if (queue.client.connectionState() == ConnectionState.CLOSED) {
                    stop();
                }
            }
        } finally {
            leave();
        }
    }

    private synchronized boolean leaveIfSurplus() {
        boolean surplus = threads.size() > wantedThreads();
        if (surplus) {
            leave();
        }
        return surplus;
    }

    private synchronized void leave() {
        threads.remove(Thread.currentThread());
    }

    private void takeAndRun(Run run) {
        try (run) {
            Optional<Claim> next = nextJob();
            if (next.isPresent()) {
                try (Claim job = next.get()) {
                    run.markBusy(() -> job.wasCompletionTried() && job.isOpen());
                    run(job, run);
                }
            }
        } catch (InterruptedException whileIdle) {
            // The pool has shrunk or stopped, and the caller's loop decides about this thread.
        }
    }

    private Optional<Claim> nextJob() throws InterruptedException {
        try {
            return Optional.of(queue.take());
        } catch (MetaStoreException failure) {
            if (failure.reason() == Reason.CLOSED) {
                stop();
            } else {
                LOG.warn("a worker cannot take a job queue={} error={}", queue.keys.prefix(), failure.getMessage());
                Thread.sleep(ERROR_PAUSE);
            }
            return Optional.empty();
        }
    }

    private void run(Claim job, Run run) {
        if (job.attempt() > maxAttempts) {
            bury(
                    job,
                    "attempt " + (job.attempt() - 1)
                            + " recorded no error: its process crashed or lost the claim, or the store was full",
                    null);
            return;
        }
        Throwable failure = null;
        try {
            handler.handle(job);
            if (!job.wasCompletionTried()) {
                if (run.wasInterrupted()) { // the handler may have swallowed the interrupt, and skipped its work
                    throw new InterruptedException("a stop has interrupted the handler");
                }
                job.complete();
            }
        } catch (Throwable thrown) { // an Error of one job must not stop its worker
            failure = thrown;
        }
        if (failure == null && !job.isOpen()) {
            return;
        }
        String error = failure == null
                ? "the claim was lost, the job was replaced, or a required condition was false"
                : failure.toString();
        if (failure instanceof RejectedException rejected && rejected.reason() == Reason.NO_SPACE) {
            job.fail(JobState.afterNoSpace(job.attempt()));
        }
        boolean isLast = job.attempt() == maxAttempts;
        if (failure instanceof JobFailedException decided) {
            error = String.valueOf(decided.getMessage());
            isLast |= decided.retryDelay().isEmpty();
            if (!isLast) {
                job.fail(JobState.afterAttempt(
                        job.attempt(), decided.retryDelay().orElseThrow()));
            }
        }
        if (isLast && job.isOpen()) {
            bury(job, error, failure);
        } else {
            logFailure(job, error, failure);
        }
    }

    private void logFailure(Claim job, String error, @Nullable Throwable cause) {
        LOG.warn(
                "a job has failed queue={} id={} attempt={} error={}",
                queue.keys.prefix(),
                job.id(),
                job.attempt(),
                error,
                cause);
    }

    /** Moves the job to the dead letters. If that fails, the job returns to the queue, and its next claim tries again. */
    private void bury(Claim job, String error, @Nullable Throwable cause) {
        var _ = Thread.interrupted();
        try {
            if (queue.letters.add(job, error)) {
                // Closing an open claim counts it.
                queue.failures.add(job.attempt() <= maxAttempts && !job.isOpen() ? 1 : 0);
                LOG.error(
                        "a job is now a dead letter queue={} id={} error={}",
                        queue.keys.prefix(),
                        job.id(),
                        error,
                        cause);
            } else {
                logFailure(job, error, cause);
            }
        } catch (MetaStoreException failure) {
            LOG.error(
                    "cannot move a job to the dead letters queue={} id={} error={} because={}",
                    queue.keys.prefix(),
                    job.id(),
                    error,
                    failure.getMessage(),
                    cause);
        }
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
        if (!(Thread.currentThread() instanceof WorkerThread)) {
            runs.awaitRunning(limit);
            if (!Thread.currentThread().isInterrupted()) {
                queue.forget(this);
            }
        }
    }

    void stop() {
        runs.close();
    }
}
