package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * How hard the clients of a cluster press. Clients that never rest take what CPU there is from the members that are being started, and
 * a round mostly waits for those. So those of a short round hurry when a fault begins, and go easy in between.
 */
final class Pace {

    /** Longer than {@link #REST}: all clients are at work when a step begins. A failpoint may be reached later. */
    private static final Duration BEFORE_FAULT = Duration.ofMillis(150);

    private static final Duration INTO_FAULT = Duration.ofMillis(350);
    private static final Duration REST = Duration.ofMillis(120);

    private final boolean eased;
    private volatile boolean suspended;
    private volatile long hurryUntilNanos = System.nanoTime();

    /** @param eased false for clients that always hurry */
    Pace(boolean eased) {
        this.eased = eased;
    }

    /** Called by a client between an answer and its next call. */
    void keep() {
        Eventually.holds(Scene.WORK_BOUND, () -> !suspended);
        if (eased && System.nanoTime() - hurryUntilNanos > 0) {
            LockSupport.parkNanos(REST.toNanos());
        }
    }

    /** Returns when the clients hurry, which they go on doing for a moment. */
    void hurry() {
        if (eased) {
            hurryUntilNanos = System.nanoTime() + BEFORE_FAULT.plus(INTO_FAULT).toNanos();
            LockSupport.parkNanos(BEFORE_FAULT.toNanos());
        }
    }

    /** Holds the key-value clients back until {@link #resume}. Lease and compaction clients continue. */
    void suspend() {
        suspended = true;
    }

    void resume() {
        suspended = false;
    }
}
