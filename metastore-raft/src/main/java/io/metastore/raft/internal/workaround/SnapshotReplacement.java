package io.metastore.raft.internal.workaround;

import java.time.Duration;
import java.util.function.LongSupplier;

/** jraft reports success without taking a snapshot if it already has one at the applied index. */
public final class SnapshotReplacement {

    private static final long POLL_MILLIS = 5;

    private SnapshotReplacement() {}

    /** Moves the applied index past the latest snapshot. Gives up after the timeout, because there may be no quorum. */
    public static void prepare(LongSupplier appliedIndex, Runnable proposeNoOp, Duration timeout)
            throws InterruptedException {
        long applied = appliedIndex.getAsLong();
        proposeNoOp.run();
        long start = System.nanoTime();
        while (appliedIndex.getAsLong() == applied && System.nanoTime() - start < timeout.toNanos()) {
            Thread.sleep(POLL_MILLIS);
        }
    }
}
