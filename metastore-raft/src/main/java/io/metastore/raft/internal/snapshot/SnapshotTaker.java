package io.metastore.raft.internal.snapshot;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.workaround.PatchedNode;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Requests snapshots from jraft, which skips them if it sees no new entries. Runs on the snapshot thread. */
public final class SnapshotTaker {

    /** Repeats preparation for entries applied in the meantime; each pass is shorter. */
    private static final int MAX_PREPARE_ATTEMPTS = 3;

    private static final long APPLIED_POLL_NANOS = 100_000;
    private static final long APPLIED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final PatchedNode node;
    private final ReplicatedStateMachine machine;
    private final NodeStatus nodeStatus;
    private final FatalErrors fatal;

    public SnapshotTaker(PatchedNode node, ReplicatedStateMachine machine, NodeStatus nodeStatus, FatalErrors fatal) {
        this.node = node;
        this.machine = machine;
        this.nodeStatus = nodeStatus;
        this.fatal = fatal;
    }

    /** Takes a snapshot of everything applied so far. */
    public void take(Closure done) {
        if (!prepareSave()) {
            done.run(new Status(RaftError.ESTATEMACHINE, "the state cannot be saved"));
            return;
        }
        // The state machine responds just before jraft advances its applied index. Until then jraft could consider the
        // last snapshot current.
        var _ = awaitApplied(machine.appliedIndex());
        node.snapshot(done);
    }

    private boolean prepareSave() {
        try {
            long prepared = -1;
            for (int i = 0; i < MAX_PREPARE_ATTEMPTS && machine.appliedIndex() != prepared; i++) {
                prepared = machine.appliedIndex();
                machine.prepareSave();
            }
            return true;
        } catch (RuntimeException e) {
            if (!nodeStatus.isClosing()) {
                fatal.report("snapshot cannot be prepared", e);
            }
            return false;
        }
    }

    /** Whether jraft has counted the entry as applied in time. */
    private boolean awaitApplied(long index) {
        long deadline = System.nanoTime() + APPLIED_NANOS;
        while (node.getLastAppliedLogIndex() < index) {
            if (nodeStatus.hasStopped() || System.nanoTime() - deadline >= 0) {
                return false;
            }
            LockSupport.parkNanos(APPLIED_POLL_NANOS);
        }
        return true;
    }

    /**
     * Recovery actions for a corrupt snapshot.
     *
     * @param request takes a snapshot after any running one
     * @param handOver transfers leadership
     */
    public SnapshotCheck.Remedy remedy(Runnable request, Runnable handOver) {
        return new SnapshotCheck.Remedy() {

            @Override
            public void replace() {
                // jraft needs a new entry to take another snapshot.
                long next = node.getLastAppliedLogIndex() + 1;
                node.apply(new Task(
                        ByteBuffer.allocate(0), null, nodeStatus.leadership().term()));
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
