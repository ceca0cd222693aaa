package io.metastore.server.backup.continuous;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Pauses between attempts, doubling from 250 ms to a maximum. They start over after ten times that without a failure. */
final class Backoff {
    private static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int RESET_PAUSES = 10;

    private final long maxNanos;

    private long pauseNanos;
    private long failedNanos = System.nanoTime();

    Backoff() {
        this(Duration.ofMinutes(1));
    }

    Backoff(Duration maxPause) {
        maxNanos = maxPause.toNanos();
    }

    long nextNanos() {
        return nextNanos(System.nanoTime());
    }

    long nextNanos(long now) {
        pauseNanos = now - failedNanos > RESET_PAUSES * maxNanos
                ? MIN_NANOS
                : Math.max(MIN_NANOS, Math.min(maxNanos, 2 * pauseNanos));
        failedNanos = now;
        return pauseNanos;
    }
}
