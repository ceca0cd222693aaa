package io.metastore.embedded.recipes;

import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.internal.work.Run;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One thread of {@link Workers}. It runs the handler, and decides what happens to a job that has failed. */
final class Worker extends Recipe {
    /** The name by which applications configure this log. */
    private static final Logger LOG = LoggerFactory.getLogger(Workers.class);

    static final ScopedValue<Boolean> IN_HANDLER = ScopedValue.newInstance();

    private final Workers pool;
    private final WorkQueue queue;

    Worker(Workers pool) {
        super(pool.queue.unwrapped, pool.queue.keys.prefix());
        this.pool = pool;
        this.queue = pool.queue;
        markReady(); // so that it also outlasts a missing permission
    }

    @Override
    void runOnce() {
        if (pool.leaveIfSurplus(this)) {
            beginClose();
        } else if (awaitAdmission(pool.runs)) {
            pool.runs.tryBegin().ifPresent(this::takeAndRun);
        }
    }

    @Override
    void release() {
        if (!isClosing()) { // the queue or its client is closed
            pool.stop();
        }
    }

    private void takeAndRun(Run run) {
        try (run;
                Claim job = queue.take()) {
            run.markBusy(() -> job.wasCompletionTried() && job.isOpen());
            if (job.attempt() > pool.maxAttempts) {
                bury(
                        job,
                        "attempt " + (job.attempt() - 1)
                                + " recorded no error: its process crashed or lost the claim, or the store was full",
                        null);
            } else {
                handle(job, run);
            }
        } catch (InterruptedException whileIdle) {
            // The pool has shrunk or stopped, and the next round decides about this thread.
        }
    }

    private void handle(Claim job, Run run) {
        try {
            var _ = ScopedValue.where(IN_HANDLER, true).call(() -> {
                pool.handler.handle(job);
                return true;
            });
            if (!job.wasCompletionTried()) {
                if (run.wasInterrupted()) { // the handler may have swallowed the interrupt, and skipped its work
                    throw new InterruptedException("a stop has interrupted the handler");
                }
                job.complete();
            }
        } catch (Throwable thrown) {
            onThrown(job, thrown);
            return;
        }
        if (job.isOpen()) {
            fail(
                    job,
                    false,
                    "the claim was lost, the job was removed or replaced, or a required condition was false",
                    null);
        }
    }

    private void onThrown(Claim job, Throwable thrown) {
        Throwable cause = printable(thrown);
        switch (Errors.unwrap(thrown)) {
            case JobFailedException decided -> {
                if (job.attempt() < pool.maxAttempts) {
                    decided.retryDelay().ifPresent(delay -> job.fail(JobState.afterAttempt(job.attempt(), delay)));
                }
                fail(job, decided.retryDelay().isEmpty(), String.valueOf(decided.getMessage()), cause);
            }
            case RejectedException rejected
            when rejected.reason() == Reason.NO_SPACE -> {
                job.fail(JobState.afterNoSpace(job.attempt()));
                fail(job, false, cause.toString(), cause);
            }
            default -> fail(job, false, cause.toString(), cause);
        }
    }

    private void fail(Claim job, boolean givesUp, String error, @Nullable Throwable cause) {
        if ((givesUp || job.attempt() == pool.maxAttempts) && job.isOpen()) {
            bury(job, error, cause);
        } else {
            logFailure(job, error, cause);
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
        try {
            if (queue.letters.add(job, error)) {
                LOG.error(
                        "a job is now a dead letter queue={} id={} error={}",
                        queue.keys.prefix(),
                        job.id(),
                        error,
                        cause);
            } else {
                logFailure(job, error, cause);
            }
        } catch (RuntimeException failure) {
            LOG.error(
                    "cannot move a job to the dead letters queue={} id={} error={} because={}",
                    queue.keys.prefix(),
                    job.id(),
                    error,
                    printable(failure).getMessage(),
                    cause);
        }
    }
}
