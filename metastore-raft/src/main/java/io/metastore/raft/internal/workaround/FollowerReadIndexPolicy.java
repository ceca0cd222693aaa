package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.entity.EnumOutter.ReadOnlyType;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import java.util.List;

/**
 * Skips the heartbeat round for a follower's ReadIndex when leader and follower form a quorum.
 *
 * <p>The round proves that no new leader was elected before the read began (Ongaro's thesis, 6.4). The follower's
 * request proves the same: it is sent after the read began, and only to the leader of the follower's term, which a
 * member forgets before voting in a later term. So neither had voted for a successor, and none can win without them.
 * This does not depend on clocks. Like jraft's round it considers only the latest configuration, which is safe while
 * voters change one at a time.
 */
public final class FollowerReadIndexPolicy {

    private static final int MAX_VOTERS = 3;

    private final PatchedNode node;

    public FollowerReadIndexPolicy(PatchedNode node) {
        this.node = node;
    }

    /**
     * Sets the read mode of a follower's request. Lease mode is jraft's only way to return the commit index without a
     * round; it still checks that it is the leader and has committed an entry of its term. Its lease is unsafe, but
     * here can only add a round. The incoming mode is ignored, because a former leader forwards its own choice.
     */
    public ReadIndexRequest decide(ReadIndexRequest request) {
        PeerId requester = new PeerId();
        boolean needsNoRound =
                node.isLeader(false) && requester.parse(request.getServerId()) && isMajorityWith(requester);
        return request.toBuilder()
                .setReadOnlyOptions(needsNoRound ? ReadOnlyType.READ_ONLY_LEASE_BASED : ReadOnlyType.READ_ONLY_SAFE)
                .build();
    }

    private boolean isMajorityWith(PeerId requester) {
        PeerId leader = node.getServerId();
        List<PeerId> voters = node.latestConfiguration().getConf().getPeers();
        return voters.size() <= MAX_VOTERS
                && !requester.equals(leader)
                && voters.contains(leader)
                && voters.contains(requester);
    }
}
