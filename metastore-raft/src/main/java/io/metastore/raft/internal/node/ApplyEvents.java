package io.metastore.raft.internal.node;

import io.metastore.raft.Leadership;
import io.metastore.raft.internal.workaround.LeaderAppender;
import java.nio.ByteBuffer;

/** Passes the apply loop's progress and leadership changes to the node's other components. Runs on the apply thread. */
final class ApplyEvents implements ApplyLoop.Listener {

    private final NodeComponents parts;

    ApplyEvents(NodeComponents parts) {
        this.parts = parts;
    }

    @Override
    public void applied(long index, int entries, long bytes) {
        parts.appliedMark.applied(
                parts.machine.appliedIndex(), parts.machine.appliedTerm(), parts.currentTerm.getAsLong());
        parts.nodeStatus.applied(index);
        parts.lag.applied(index);
        parts.reads.applied(index);
        parts.snapshots.applied(entries, bytes);
    }

    @Override
    public void leadershipChanged(Leadership now) {
        parts.nodeStatus.learn(now);
        parts.machine.leadershipChanged(now);
        if (now.hasLeader()) {
            parts.elections.leaderKnown();
            parts.voteGuard.leaderKnown();
            parts.reads.leaderChanged();
            parts.ready.complete(null);
        }
        if (now.ready()) {
            // Records the new term in the state machine, which does not see configuration entries.
            parts.appender.append(
                    new LeaderAppender.Append(ByteBuffer.allocate(0), now.term(), status -> {}, rejection -> {}));
        }
    }
}
