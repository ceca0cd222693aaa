package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A {@link Workers.Handler} throws this to decide what happens to its failed job. The message is logged, and is a dead letter's error. */
public final class JobFailedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final @Nullable Duration retryDelay;

    private JobFailedException(String message, @Nullable Duration retryDelay) {
        super(requireNonNull(message, "message"));
        this.retryDelay = retryDelay;
    }

    /** The job is due again after {@code delay}, or after a day if that is sooner. The attempt counts, and can be the last. */
    public static JobFailedException retryAfter(Duration delay, String message) {
        return new JobFailedException(message, requireNonNull(delay, "delay"));
    }

    /** The job moves to the dead letters, although it may have attempts left. */
    public static JobFailedException giveUp(String message) {
        return new JobFailedException(message, null);
    }

    /** Empty if the handler has given up. */
    Optional<Duration> retryDelay() {
        return Optional.ofNullable(retryDelay);
    }
}
