package io.metastore.raft.internal.runtime;

import io.metastore.raft.Leadership;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** The node's leadership and lifecycle state, shared by its components. Thread-safe. */
public final class NodeStatus {

    private final FatalErrors fatal;
    private final BooleanSupplier soleVoter;
    private final AtomicBoolean closing = new AtomicBoolean();
    private volatile Leadership leadership = new Leadership(0, 0, false, false);

    /** Written by the apply thread. */
    private volatile long applied;

    /** @param soleVoter whether this member is the only voter */
    public NodeStatus(FatalErrors fatal, BooleanSupplier soleVoter) {
        this.fatal = fatal;
        this.soleVoter = soleVoter;
    }

    public Leadership leadership() {
        return leadership;
    }

    public void learn(Leadership now) {
        leadership = now;
    }

    /** Records that there is no known leader. */
    public void stepDown() {
        leadership = new Leadership(leadership.term(), 0, false, false);
    }

    public boolean isSoleVoter() {
        return soleVoter.getAsBoolean();
    }

    public long applied() {
        return applied;
    }

    public void applied(long index) {
        applied = index;
    }

    /** Whether the node is closing or has failed. */
    public boolean hasStopped() {
        return closing.get() || fatal.hasFailed();
    }

    public boolean isClosing() {
        return closing.get();
    }

    /** Returns false if the node was already closing. */
    public boolean beginClosing() {
        return closing.compareAndSet(false, true);
    }
}
