package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * A timeout shared by sequential waits for concurrent events. Each wait gets the full timeout until one fails. The
 * other events have had that time too, so later waits get only the remainder of one timeout, but at least a short
 * minimum.
 */
final class Patience {

    /** The minimum wait: enough for a response to a call or a new stream. */
    static final Duration LITTLE = Duration.ofSeconds(2);

    private final Duration bound;
    private final LongSupplier nanos;
    private final long start;
    private boolean disappointed;

    Patience(Duration bound) {
        this(bound, System::nanoTime);
    }

    Patience(Duration bound, LongSupplier nanos) {
        this.bound = bound;
        this.nanos = nanos;
        this.start = nanos.getAsLong();
    }

    /** See {@link Eventually#holds}. */
    boolean holds(Eventually.Condition condition) {
        return suffices(time -> Eventually.holds(time, condition));
    }

    /** Runs the wait with its share of the timeout, and returns whether it succeeded. */
    boolean suffices(Predicate<Duration> wait) {
        boolean came = wait.test(disappointed ? left() : bound);
        disappointed |= !came;
        return came;
    }

    private Duration left() {
        Duration left = bound.minusNanos(nanos.getAsLong() - start);
        return left.compareTo(LITTLE) > 0 ? left : LITTLE;
    }
}
