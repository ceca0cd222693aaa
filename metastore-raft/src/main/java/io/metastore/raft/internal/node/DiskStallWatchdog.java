package io.metastore.raft.internal.node;

import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.log.SegmentedLog;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership when the leader's disk stalls. Heartbeats do not need the disk, so followers would keep a leader
 * that applies nothing: no lease would expire, and new proposals would eventually be rejected.
 */
public final class DiskStallWatchdog implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(DiskStallWatchdog.class);

    private final PatchedNode node;
    private final NodeStatus nodeStatus;
    private final SegmentedLog segments;
    private final long timeoutNanos;
    private final Runnable transferLeadership;
    private final Executor executor;
    private final AtomicBoolean transferInProgress = new AtomicBoolean();

    /**
     * @param timeoutNanos how long a log write may take
     * @param transferLeadership transfers leadership
     * @param executor may block on the node lock, and must not need the disk
     */
    public DiskStallWatchdog(
            PatchedNode node,
            NodeStatus nodeStatus,
            SegmentedLog segments,
            long timeoutNanos,
            Runnable transferLeadership,
            Executor executor) {
        this.node = node;
        this.nodeStatus = nodeStatus;
        this.segments = segments;
        this.timeoutNanos = timeoutNanos;
        this.transferLeadership = transferLeadership;
        this.executor = executor;
    }

    /** Called periodically on the timer thread. */
    @Override
    public void run() {
        long nanos = segments.writingNanos();
        // Query jraft directly: the apply thread, which reports a step-down, is also blocked on the disk.
        boolean isLeaderWithPeers = node.isLeader(false) && !nodeStatus.isSoleVoter();
        if (nanos > timeoutNanos && isLeaderWithPeers && transferInProgress.compareAndSet(false, true)) {
            log.warn("raft log write has stalled, transferring leadership ms={}", TimeUnit.NANOSECONDS.toMillis(nanos));
            executor.execute(this::transferLeadershipOnce);
        }
    }

    private void transferLeadershipOnce() {
        try {
            transferLeadership.run();
        } finally {
            transferInProgress.set(false);
        }
    }
}
