package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import io.metastore.raft.RaftException;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes who takes part and who leads, in steps that jraft takes. Any thread; may wait for raft's lock. */
public final class Reconfiguration {

    private static final Logger log = LoggerFactory.getLogger(Reconfiguration.class);

    private final NodeImpl node;
    private final NodeStatus standing;
    private final long self;

    public Reconfiguration(NodeImpl node, NodeStatus standing, long self) {
        this.node = node;
        this.standing = standing;
        this.self = self;
    }

    public RaftMembers members() {
        return PeerIds.members(node.getCurrentConf());
    }

    /** See {@code RaftNode#changeMembers}. */
    public CompletableFuture<Void> change(RaftMembers members) {
        RaftMembers now = members();
        boolean leaves = !members.voters().contains(self);
        if (leaves && now.voters().size() == 2 && standing.leadership().self()) {
            // Were it lost after it had written that it has no vote any more, and before the other had that, neither
            // could be elected: the other would lack an entry.
            handOver();
            return CompletableFuture.failedFuture(new RaftException.Refused(
                    RaftException.Reason.NOT_LEADER, "this member is to leave, and the other to lead first"));
        }
        Set<Long> promoted = new HashSet<>(now.learners());
        promoted.retainAll(members.voters());
        if (promoted.isEmpty()) {
            return step(members);
        }
        // jraft takes no configuration in which one is a voter who was a learner in the last: he leaves and comes back.
        Set<Long> others = new HashSet<>(now.learners());
        others.removeAll(promoted);
        return step(new RaftMembers(now.voters(), others)).thenCompose(left -> step(members));
    }

    private CompletableFuture<Void> step(RaftMembers members) {
        CompletableFuture<Void> changed = new CompletableFuture<>();
        if (standing.hasStopped() || !standing.leadership().self()) {
            changed.completeExceptionally(
                    new RaftException.Refused(RaftException.Reason.NOT_LEADER, "this member does not lead"));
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

    /** Has any other member lead, if one can. */
    public void handOver() {
        Status status = node.transferLeadershipTo(PeerId.ANY_PEER);
        if (!status.isOk()) {
            log.warn("no other member can lead now reason={}", status);
        }
    }
}
