package io.metastore.internal.concurrent;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.util.function.UnaryOperator;

/** Pauses between attempts, which grow up to a maximum. Not thread-safe. */
public final class Backoff {
    private static final int QUIET_PAUSES = 10;

    private final Duration first;
    private final Duration max;
    private final UnaryOperator<Duration> growth;
    private Duration pause;
    private long failedNanos = System.nanoTime();

    /** Creates a backoff whose pause doubles. */
    public Backoff(Duration first, Duration max) {
        this(first, max, pause -> pause.multipliedBy(2));
    }

    /** Creates a backoff whose {@code growth} computes each pause from the previous one. */
    public Backoff(Duration first, Duration max, UnaryOperator<Duration> growth) {
        this.first = first;
        this.max = max;
        this.growth = growth;
        this.pause = first;
    }

    /** Counts a failure and returns the pause after it. */
    public Duration next() {
        Duration due = pause;
        pause = Comparators.min(growth.apply(due), max);
        return due;
    }

    /** Like {@link #next}, for callers that never reset: it starts over after ten maximum pauses without a failure. */
    public long nextNanos(long nowNanos) {
        if (nowNanos - failedNanos > QUIET_PAUSES * max.toNanos()) {
            reset();
        }
        failedNanos = nowNanos;
        return next().toNanos();
    }

    /** The pause that {@link #next} will return. */
    public Duration peek() {
        return pause;
    }

    /** Whether no failure was counted since the last reset. */
    public boolean isReset() {
        return pause.equals(first);
    }

    public void reset() {
        pause = first;
    }
}
