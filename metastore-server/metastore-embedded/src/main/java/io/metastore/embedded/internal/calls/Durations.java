package io.metastore.embedded.internal.calls;

import java.time.Duration;

/** Checks the durations that the application passes. */
public final class Durations {
    private Durations() {}

    public static Duration requirePositive(Duration duration, String name) {
        if (duration.isNegative() || duration.isZero()) {
            throw new IllegalArgumentException("the " + name + " must be positive: " + duration);
        }
        return duration;
    }
}
