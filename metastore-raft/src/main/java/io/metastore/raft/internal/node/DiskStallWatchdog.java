package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.core.NodeImpl;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.log.SegmentedLog;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has another member lead when this one's disk does not answer. Heartbeats do not need the disk, so the others would
 * follow a leader that applies nothing any more: no lease would end, and once enough waits for the disk nothing new be
 * taken in.
 */
public final class DiskStallWatchdog implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(DiskStallWatchdog.class);

    private final NodeImpl node;
    private final NodeStatus standing;
    private final SegmentedLog segments;
    private final long patienceNanos;
    private final Runnable handOver;
    private final Executor executor;
    private final AtomicBoolean handingOver = new AtomicBoolean();

    /**
     * @param patienceNanos for how long a write of the log may take
     * @param handOver has another member lead
     * @param executor may wait for raft's lock, and must not need the disk
     */
    public DiskStallWatchdog(
            NodeImpl node,
            NodeStatus standing,
            SegmentedLog segments,
            long patienceNanos,
            Runnable handOver,
            Executor executor) {
        this.node = node;
        this.standing = standing;
        this.segments = segments;
        this.patienceNanos = patienceNanos;
        this.handOver = handOver;
        this.executor = executor;
    }

    /** Called again and again. The timer thread. */
    @Override
    public void run() {
        long nanos = segments.writingNanos();
        // Asked of raft: the apply thread, which tells of a lost lead, waits for the disk itself.
        boolean leadsOthers = node.isLeader(false) && !standing.isSoleVoter();
        if (nanos > patienceNanos && leadsOthers && handingOver.compareAndSet(false, true)) {
            log.warn(
                    "the disk does not answer the raft log, another member is to lead ms={}",
                    TimeUnit.NANOSECONDS.toMillis(nanos));
            executor.execute(this::handOverOnce);
        }
    }

    private void handOverOnce() {
        try {
            handOver.run();
        } finally {
            handingOver.set(false);
        }
    }
}
