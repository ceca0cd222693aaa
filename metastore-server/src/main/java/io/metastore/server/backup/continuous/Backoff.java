package io.metastore.server.backup.continuous;

import java.util.concurrent.TimeUnit;

/** Pauses between attempts, doubling from 250 ms to a minute. They start over after ten minutes without a failure. */
final class Backoff {
    private static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long RESET_NANOS = TimeUnit.MINUTES.toNanos(10);

    private long pauseNanos;
    private long failedNanos = System.nanoTime();

    long nextNanos() {
        long now = System.nanoTime();
        pauseNanos =
                now - failedNanos > RESET_NANOS ? MIN_NANOS : Math.max(MIN_NANOS, Math.min(MAX_NANOS, 2 * pauseNanos));
        failedNanos = now;
        return pauseNanos;
    }
}
