package io.metastore.server.diagnostics.slowlog;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * A nanosecond clock with 20 ms resolution that costs one field read, for timing every request. The
 * owner must call {@link #tick} periodically.
 */
public final class RoughClock implements LongSupplier {
    /**
     * The tick interval.
     */
    public static final Duration TICK = Duration.ofMillis(20);

    private static final Duration LEAST_MEASURED = TICK.multipliedBy(5);

    private volatile long nanos = System.nanoTime();

    public void tick() {
        nanos = System.nanoTime();
    }

    /**
     * Returns this clock, or the precise clock if the threshold is too small for this one's
     * resolution.
     */
    public LongSupplier orBetterFor(Duration threshold) {
        return threshold.compareTo(LEAST_MEASURED) < 0 ? System::nanoTime : this;
    }

    @Override
    public long getAsLong() {
        return nanos;
    }
}
