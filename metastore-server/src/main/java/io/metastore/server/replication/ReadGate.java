package io.metastore.server.replication;

import io.metastore.raft.ReadBarrier;
import java.util.function.Consumer;

/** Delays a linearizable read until the read index is applied. Runs it inline if no wait is needed. */
public final class ReadGate {
    private final ReadBarrier barrier;

    public ReadGate(ReadBarrier barrier) {
        this.barrier = barrier;
    }

    /** Whether a read can skip {@link #linearizable} because this member is the leader and sole voter. */
    public boolean isOpen() {
        return barrier.isOpen();
    }

    /**
     * Runs {@code read} when every write acknowledged before this call is visible.
     *
     * <p>With a sole voter that leads, at once and inline; else on the caller's event loop after a read-index round.
     */
    public void linearizable(Runnable read, Consumer<Throwable> failed) {
        LoopContext caller = LoopContext.current();
        Thread thread = Thread.currentThread();
        barrier.pass(
                () -> {
                    if (caller == null || Thread.currentThread() == thread) {
                        read.run();
                    } else {
                        caller.tell(read);
                    }
                },
                why -> {
                    if (caller == null || Thread.currentThread() == thread) {
                        failed.accept(why);
                    } else {
                        caller.tell(() -> failed.accept(why));
                    }
                });
    }
}
