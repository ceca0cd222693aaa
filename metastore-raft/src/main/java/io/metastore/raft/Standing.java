package io.metastore.raft;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** Where this member stands, for those of its parts that act on it. Any thread. */
final class Standing {

    private final Fatal fatal;
    private final BooleanSupplier soleVoter;
    private final AtomicBoolean closing = new AtomicBoolean();
    private volatile Leadership leadership = new Leadership(0, 0, false, false);

    /** Written by the apply thread. */
    private volatile long applied;

    /** @param soleVoter whether nobody else has a say */
    Standing(Fatal fatal, BooleanSupplier soleVoter) {
        this.fatal = fatal;
        this.soleVoter = soleVoter;
    }

    Leadership leadership() {
        return leadership;
    }

    void learn(Leadership now) {
        leadership = now;
    }

    /** It leads no more, and knows of nobody who does. */
    void stepDown() {
        leadership = new Leadership(leadership.term(), 0, false, false);
    }

    boolean isSoleVoter() {
        return soleVoter.getAsBoolean();
    }

    long applied() {
        return applied;
    }

    void applied(long index) {
        applied = index;
    }

    /** Whether it is closing, or has failed. */
    boolean hasStopped() {
        return closing.get() || fatal.hasFailed();
    }

    boolean isClosing() {
        return closing.get();
    }

    /** False if that was said before. */
    boolean beginClosing() {
        return closing.compareAndSet(false, true);
    }
}
