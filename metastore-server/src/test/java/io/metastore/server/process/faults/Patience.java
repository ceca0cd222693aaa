package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Waits, one after the other, for things that happen side by side. Each has the whole bound while none has failed to come. The time
 * that is spent on one in vain the others have had too: they get what is left of one bound, and a little at least.
 */
final class Patience {

    /** For a call or a new stream to be answered. */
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

    /** Gives its time to a wait that says whether the thing came, and answers that. */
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
