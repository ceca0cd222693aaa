package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.ThreadId;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/**
 * Extends a leadership transfer if its target has advanced and lacks only entries that were in flight at the start. jraft
 * aborts after one election timeout, but on slow disks those entries can take longer, and the writes that waited meanwhile
 * delay the next attempt just as much. Raft's safety does not depend on this timer. Guarded by the node lock.
 */
final class TransferTimeout {
    /** The leader serves no request during a transfer. */
    private static final int MAX_ELECTION_TIMEOUTS = 2;

    private final PatchedNode node;
    private final NodeInternals internals;
    private final long term;
    private final PeerId target;

    private int timeouts;
    private @Nullable ScheduledFuture<?> timer;

    private TransferTimeout(PatchedNode node) {
        this.node = node;
        internals = node.internals();
        term = internals.term();
        target = internals.transferTarget();
    }

    /** Replaces jraft's timer for the transfer that has just begun. */
    static void start(PatchedNode node) {
        node.internals().transferTimer().cancel(false);
        new TransferTimeout(node).schedule();
    }

    private void schedule() {
        long requiredIndex = Math.max(matchIndex() + 1, node.lastQuorumIndex());
        timer = node.getTimerManager()
                .schedule(() -> expire(requiredIndex), node.getOptions().getElectionTimeoutMs(), TimeUnit.MILLISECONDS);
        internals.setTransferTimer(timer); // jraft cancels it when the leader steps down
    }

    private void expire(long requiredIndex) {
        Lock lock = node.exclusiveLock();
        lock.lock();
        try {
            if (!node.isTransferring() || !internals.transferTimer().equals(timer)) {
                return;
            }
            if (++timeouts < MAX_ELECTION_TIMEOUTS && matchIndex() >= requiredIndex) {
                schedule();
            } else {
                internals.abortTransfer(term, target);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Negative if the target has not responded in this term. */
    private long matchIndex() {
        ThreadId replicator = internals.replicators().getReplicator(target);
        return replicator == null ? -1 : Replicator.getNextIndex(replicator) - 1;
    }
}
