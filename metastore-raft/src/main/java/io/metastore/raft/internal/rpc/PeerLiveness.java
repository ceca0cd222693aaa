package io.metastore.raft.internal.rpc;

import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.workaround.FastFailover;
import io.metastore.raft.internal.workaround.PatchedNode;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Acts on the transport's hints that a peer has exited or returned, sooner than jraft's timers would. Thread-safe. */
final class PeerLiveness {
    private final PatchedNode node;
    private final FastFailover failover;
    private final Executor executor;
    private final Set<Long> down = ConcurrentHashMap.newKeySet();

    PeerLiveness(PatchedNode node, FastFailover failover, Executor executor) {
        this.node = node;
        this.failover = failover;
        this.executor = executor;
    }

    void memberUp(long member) {
        down.remove(member);
        try {
            executor.execute(() -> node.resumeReplication(PeerIds.of(member)));
        } catch (RejectedExecutionException e) {
            // jraft's own timer resumes the replication later.
        }
    }

    void memberDown(long member) {
        down.add(member);
        failover.memberDown(member);
    }

    /** The queued requests of a dead leader restart the election timer, so this reports the leader as down again after them. */
    void reportAgainAfter(SerialExecutor queued) {
        try {
            queued.execute(() -> down.forEach(failover::memberDown));
        } catch (RejectedExecutionException e) {
            // The next refused connection also reports the peer as down.
        }
    }
}
