package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import io.metastore.raft.RaftException;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.workaround.PatchedNode;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs configuration changes and leadership transfers in steps that jraft accepts. Thread-safe; may block on the
 * node lock.
 */
public final class Reconfiguration {

    private static final Logger log = LoggerFactory.getLogger(Reconfiguration.class);

    private final PatchedNode node;
    private final NodeStatus nodeStatus;
    private final long self;

    public Reconfiguration(PatchedNode node, NodeStatus nodeStatus, long self) {
        this.node = node;
        this.nodeStatus = nodeStatus;
        this.self = self;
    }

    public RaftMembers members() {
        return PeerIds.members(node.getCurrentConf());
    }

    /** See {@code RaftNode#changeMembers}. */
    public CompletableFuture<Void> change(RaftMembers members) {
        RaftMembers now = members();
        boolean leaves = !members.voters().contains(self);
        if (leaves && now.voters().size() == 2 && nodeStatus.leadership().self()) {
            // If the leader crashed after appending its own removal but before replicating it, neither member could be
            // elected: the follower would lack that entry.
            handOver();
            return CompletableFuture.failedFuture(new RaftException.Refused(
                    RaftException.Reason.NOT_LEADER, "leadership must be transferred before this member is removed"));
        }
        Set<Long> promoted = new HashSet<>(now.learners());
        promoted.retainAll(members.voters());
        if (promoted.isEmpty()) {
            return step(members);
        }
        // jraft cannot promote a learner directly, so remove it and add it as a voter.
        Set<Long> others = new HashSet<>(now.learners());
        others.removeAll(promoted);
        return step(new RaftMembers(now.voters(), others)).thenCompose(left -> step(members));
    }

    private CompletableFuture<Void> step(RaftMembers members) {
        CompletableFuture<Void> changed = new CompletableFuture<>();
        if (nodeStatus.hasStopped() || !nodeStatus.leadership().self()) {
            changed.completeExceptionally(
                    new RaftException.Refused(RaftException.Reason.NOT_LEADER, "this member is not the leader"));
            return changed;
        }
        try {
            node.changePeers(PeerIds.configuration(members), status -> {
                if (status.isOk()) {
                    changed.complete(null);
                } else {
                    changed.completeExceptionally(new RaftException.OutcomeUnknown(status.toString()));
                }
            });
        } catch (IllegalArgumentException invalid) {
            changed.completeExceptionally(new RaftException.OutcomeUnknown("not a configuration", invalid));
        }
        return changed;
    }

    /** See {@code RaftNode#transferLeadership}. */
    public void transferLeadership(long member) throws RaftException.Refused {
        Status status = node.transferLeadershipTo(PeerIds.of(member));
        if (!status.isOk()) {
            throw new RaftException.Refused(RaftException.Reason.NOT_LEADER, status.toString());
        }
    }

    /** Transfers leadership to any eligible voter. */
    public void handOver() {
        Status status = node.transferLeadershipTo(PeerId.ANY_PEER);
        if (!status.isOk()) {
            log.warn("cannot transfer leadership reason={}", status);
        }
    }
}
