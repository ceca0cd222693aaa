package io.metastore.embedded.recipes;

import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads that {@link WorkQueue#consume} has started. They keep the JVM running until they or their queue or client are closed. Thread-safe. */
public final class Workers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Workers.class);
    private static final Duration ERROR_PAUSE = Duration.ofSeconds(1);

    /** Runs one job. Several threads call it at once. */
    @FunctionalInterface
    public interface Handler {
        /** Returning completes the job, unless the handler has called {@code complete} or {@code close} itself. Throwing fails the attempt. */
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
    private final List<Thread> threads = new ArrayList<>();

    // Guarded by this. Closing interrupts only the threads that have no job.
    private final Set<Thread> idle = new HashSet<>();
    private boolean closed;

    Workers(WorkQueue queue, int count, int maxAttempts, Handler handler) {
        this.queue = queue;
        this.maxAttempts = maxAttempts;
        this.handler = handler;
        for (int i = 1; i <= count; i++) {
            Thread thread = new WorkerThread(this::work, "metastore-worker-" + i);
            thread.setDaemon(false);
            threads.add(thread);
        }
    }

    void start() {
        threads.forEach(Thread::start);
    }

    private void work() {
        for (Optional<Claim> next = nextJob(); next.isPresent(); next = nextJob()) {
            try (Claim job = next.get()) {
                run(job);
            }
        }
    }

    /** Returns empty when the workers must stop. */
    private Optional<Claim> nextJob() {
        for (boolean failed = false; enterIdle(); failed = true) {
            try {
                if (failed) {
                    Thread.sleep(ERROR_PAUSE.toMillis());
                }
                return Optional.of(queue.take());
            } catch (InterruptedException byClose) {
                // The loop's condition decides.
            } catch (MetaStoreException failure) {
                if (failure.reason() == Reason.CLOSED) {
                    break;
                }
                LOG.warn("a worker cannot take a job queue={} error={}", queue.keys.prefix(), failure.getMessage());
            } finally {
                leaveIdle();
            }
        }
        return Optional.empty();
    }

    private synchronized boolean enterIdle() {
        var _ = Thread.interrupted(); // a handler may have left the flag set
        return !closed && idle.add(Thread.currentThread());
    }

    private synchronized void leaveIdle() {
        idle.remove(Thread.currentThread());
        var _ = Thread.interrupted();
    }

    private void run(Claim job) {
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
        if (job.attempt() == maxAttempts && job.isOpen()) {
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
                queue.failures.add(job.attempt() == maxAttempts && !job.isOpen() ? 1 : 0);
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
     * Stops taking jobs, and waits for the running ones however long they take. An interrupt ends that wait, but not the jobs. In a
     * handler it returns at once. Idempotent.
     */
    @Override
    public void close() {
        stop();
        if (Thread.currentThread() instanceof WorkerThread) {
            return;
        }
        try {
            for (Thread thread : threads) {
                while (thread.isAlive() && !isExitingJvm(thread)) {
                    thread.join(ERROR_PAUSE.toMillis());
                }
            }
            queue.forget(this);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    synchronized void stop() {
        closed = true;
        idle.forEach(Thread::interrupt);
    }

    /** A handler that calls System.exit waits for the shutdown hook that is closing the workers. */
    private static boolean isExitingJvm(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals("java.lang.Runtime")
                        && frame.getMethodName().equals("exit"));
    }
}
