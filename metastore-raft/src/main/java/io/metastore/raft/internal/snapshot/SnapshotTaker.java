package io.metastore.raft.internal.snapshot;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.NodeStatus;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Has jraft take snapshots, which takes none where it sees nothing new. The snapshot thread. */
public final class SnapshotTaker {

    /** What is applied while the state is prepared is prepared too: each time that is less, and takes less long. */
    private static final int MOST_PREPARATIONS = 3;

    private static final long APPLIED_POLL_NANOS = 100_000;
    private static final long APPLIED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final NodeImpl node;
    private final ReplicatedStateMachine machine;
    private final NodeStatus standing;
    private final FatalErrors fatal;

    public SnapshotTaker(NodeImpl node, ReplicatedStateMachine machine, NodeStatus standing, FatalErrors fatal) {
        this.node = node;
        this.machine = machine;
        this.standing = standing;
        this.fatal = fatal;
    }

    /** Of all that is applied by now. */
    public void take(Closure done) {
        if (!prepareSave()) {
            done.run(new Status(RaftError.ESTATEMACHINE, "the state cannot be saved"));
            return;
        }
        // The state machine has answered a moment before jraft counts the entry as applied; until then jraft might take
        // the last snapshot for new enough.
        var unused = awaitApplied(machine.appliedIndex());
        node.snapshot(done);
    }

    private boolean prepareSave() {
        try {
            long prepared = -1;
            for (int i = 0; i < MOST_PREPARATIONS && machine.appliedIndex() != prepared; i++) {
                prepared = machine.appliedIndex();
                machine.prepareSave();
            }
            return true;
        } catch (RuntimeException e) {
            if (!standing.isClosing()) {
                fatal.report("snapshot cannot be prepared", e);
            }
            return false;
        }
    }

    /** Whether jraft has counted the entry as applied in time. */
    private boolean awaitApplied(long index) {
        long deadline = System.nanoTime() + APPLIED_NANOS;
        while (node.getLastAppliedLogIndex() < index) {
            if (standing.hasStopped() || System.nanoTime() - deadline >= 0) {
                return false;
            }
            LockSupport.parkNanos(APPLIED_POLL_NANOS);
        }
        return true;
    }

    /**
     * What can be done about a damaged snapshot.
     *
     * @param request has a snapshot taken, as soon as one that is under way is done
     * @param handOver has another member lead
     */
    public SnapshotCheck.Remedy remedy(Runnable request, Runnable handOver) {
        return new SnapshotCheck.Remedy() {

            @Override
            public void replace() {
                // There must be something new: an entry more.
                long next = node.getLastAppliedLogIndex() + 1;
                node.apply(new Task(
                        ByteBuffer.allocate(0), null, standing.leadership().term()));
                if (awaitApplied(next)) {
                    request.run();
                }
            }

            @Override
            public void handOver() {
                handOver.run();
            }
        };
    }
}
