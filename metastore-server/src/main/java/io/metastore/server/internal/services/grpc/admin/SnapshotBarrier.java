package io.metastore.server.internal.services.grpc.admin;

import io.metastore.raft.RaftException;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.replication.Applier;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a backup until the member has applied every acknowledged write. A member without a leader cannot know them, but its
 * state may be the last copy, so its backup goes ahead unconfirmed.
 */
final class SnapshotBarrier {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotBarrier.class);

    private final RaftNode raft;
    private final Applier applier;

    SnapshotBarrier(RaftNode raft, Applier applier) {
        this.raft = raft;
        this.applier = applier;
    }

    /** Completes with whether a quorum has confirmed the state. Waits for as long as the member makes progress. */
    CompletableFuture<Boolean> pass(BooleanSupplier cancelled) {
        CompletableFuture<Boolean> confirmed = new CompletableFuture<>();
        attempt(confirmed, cancelled, true);
        return confirmed;
    }

    private void attempt(CompletableFuture<Boolean> confirmed, BooleanSupplier cancelled, boolean first) {
        long applied = raft.appliedIndex();
        raft.reads().pass(() -> confirmed.complete(true), failure -> {
            boolean timedOut = failure instanceof RaftException.Refused refused
                    && refused.reason() == RaftException.Reason.TIMEOUT;
            if (!timedOut || confirmed.isDone() || cancelled.getAsBoolean()) {
                confirmed.completeExceptionally(failure);
            } else if (raft.appliedIndex() > applied || raft.isReceivingSnapshot() || applier.isLoading()) {
                if (first) {
                    // Each attempt waits for a newer index, which a slow member may never reach in time.
                    var _ = raft.reads().catchUp().thenRun(() -> confirmed.complete(true));
                }
                attempt(confirmed, cancelled, false);
            } else if (raft.latestLeadership().hasLeader()) {
                confirmed.completeExceptionally(failure);
            } else {
                LOG.warn(
                        "sending a snapshot without a leader; it may lack acknowledged writes appliedIndex={}",
                        applied);
                confirmed.complete(false);
            }
        });
    }
}
