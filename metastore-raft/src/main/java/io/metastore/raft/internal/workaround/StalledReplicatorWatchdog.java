package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.util.ThreadId;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restarts a stalled jraft replicator. A healthy one always waits for a response, a timer or new entries. If a probe
 * rejection arrives after a snapshot transfer has started, it abandons the snapshot but still considers it in flight
 * (jraft 1.4.1, {@code Replicator.onAppendEntriesReturned}). Heartbeats continue, which hides the stall.
 *
 * <p>This uses reflection, because jraft does not expose the state. The transport cannot withhold the rejection, which
 * may already be waiting for the replicator's lock. Transferring leadership does not help if the quorum needs that
 * follower.
 */
public final class StalledReplicatorWatchdog implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(StalledReplicatorWatchdog.class);

    private final PatchedNode node;
    private final Executor executor;
    private final ReplicatorInternals internals = new ReplicatorInternals();

    /**
     * @param node initialized
     * @param executor may wait for a replicator's lock
     * @throws IllegalStateException if the jraft version is incompatible
     */
    public StalledReplicatorWatchdog(PatchedNode node, Executor executor) {
        this.node = node;
        this.executor = executor;
    }

    /** Called once per election timeout on the timer thread. */
    @Override
    public void run() {
        List<ThreadId> replicators = node.internals().replicators().listReplicators();
        if (node.isLeader(false) && !replicators.isEmpty()) {
            executor.execute(() -> replicators.forEach(this::resumeIfStalled));
        }
    }

    private void resumeIfStalled(ThreadId id) {
        Replicator replicator = (Replicator) id.lock();
        if (replicator == null) {
            return; // the replicator has stopped
        }
        if (internals.isStalled(replicator)) {
            log.warn("replication has stalled and is restarted replicator={}", replicator);
            internals.restart(replicator);
        } else {
            id.unlock();
        }
    }
}
