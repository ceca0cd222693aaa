package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.internal.queue.JobState;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Workers.Handler} throws this to decide what happens to its failed job, also through a future's {@code join} or {@code get}.
 * The message is logged, and is a dead letter's error.
 */
public final class JobFailedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final @Nullable Duration retryDelay;

    private JobFailedException(String message, @Nullable Duration retryDelay) {
        super(requireNonNull(message, "message"));
        this.retryDelay = retryDelay;
    }

    /**
     * The job is due again after {@code delay}. The attempt counts, and can be the last.
     *
     * @throws IllegalArgumentException if the delay is longer than a day
     */
    public static JobFailedException retryAfter(Duration delay, String message) {
        if (delay.compareTo(JobState.MAX_CHOSEN_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "cannot retry after " + delay + ", because the limit is a day: " + message);
        }
        return new JobFailedException(message, delay);
    }

    /** Like {@link #retryAfter(Duration, String)}, with a cause for the log. */
    public static JobFailedException retryAfter(Duration delay, String message, @Nullable Throwable cause) {
        return (JobFailedException) retryAfter(delay, message).initCause(cause);
    }

    /** The job moves to the dead letters, although it may have attempts left. */
    public static JobFailedException giveUp(String message) {
        return new JobFailedException(message, null);
    }

    /** Like {@link #giveUp(String)}, with a cause for the log. */
    public static JobFailedException giveUp(String message, @Nullable Throwable cause) {
        return (JobFailedException) giveUp(message).initCause(cause);
    }

    /** Empty if the handler has given up. */
    Optional<Duration> retryDelay() {
        return Optional.ofNullable(retryDelay);
    }
}
