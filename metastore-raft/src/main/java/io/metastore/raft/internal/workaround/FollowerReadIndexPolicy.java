package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.EnumOutter.ReadOnlyType;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import java.util.List;

/**
 * On the leader: spares a follower's read its round of heartbeats where the two are a majority of the voters.
 *
 * <p>The round shows that nobody else was elected before the read began (Ongaro's thesis, 6.4). The follower's question shows
 * the same: it leaves after the read has begun, and goes to the leader of the follower's term alone, whom a member forgets
 * before it votes in a later one. So neither of the two had voted for a successor, and without them there is none. No clock
 * has a part in this. Like jraft's own round it counts the newest configuration alone, which holds while voters change one at
 * a time.
 */
public final class FollowerReadIndexPolicy {

    private static final int MOST_VOTERS = 3;

    private final NodeImpl node;
    private final PeerProgress progress;

    public FollowerReadIndexPolicy(NodeImpl node, PeerProgress progress) {
        this.node = node;
        this.progress = progress;
    }

    /**
     * The request of another member, as jraft is to take it. Reading by lease is jraft's only way to answer with its commit index
     * and no round; it still looks whether it leads and has committed an entry of its term. Its lease is not safe, and can
     * only add a round here. What the request itself asks for does not count: a former leader passes it on as it had decided.
     */
    public ReadIndexRequest decide(ReadIndexRequest request) {
        PeerId asker = new PeerId();
        boolean needsNoRound = asker.parse(request.getServerId()) && isMajorityWith(asker) && knowsAll(asker);
        return request.toBuilder()
                .setReadOnlyOptions(needsNoRound ? ReadOnlyType.READ_ONLY_LEASE_BASED : ReadOnlyType.READ_ONLY_SAFE)
                .build();
    }

    private boolean isMajorityWith(PeerId asker) {
        PeerId leader = node.getServerId();
        List<PeerId> voters = node.getCurrentConf().getPeers();
        return voters.size() <= MOST_VOTERS
                && !asker.equals(leader)
                && voters.contains(leader)
                && voters.contains(asker);
    }

    /** While entries are under way the round has a second use: it tells the follower that those it waits for are agreed on. */
    private boolean knowsAll(PeerId follower) {
        try {
            return progress.wasTold(PeerIds.memberId(follower), node.getLastLogIndex());
        } catch (IllegalStateException stoppedMeanwhile) {
            return false;
        }
    }
}
