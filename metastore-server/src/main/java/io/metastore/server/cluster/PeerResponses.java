package io.metastore.server.cluster;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.peer.ClusterIdentityClaim;
import io.metastore.storage.cluster.Member;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the responses to a poll. Those of earlier releases lack some fields. */
final class PeerResponses {
    private PeerResponses() {}

    static List<Member> listed(MembersResponse response) {
        return response.getMembersList().stream().map(Member::fromProto).toList();
    }

    static List<Member> initial(MembersResponse response) {
        return response.getInitialMembersList().stream().map(Member::fromProto).toList();
    }

    /** Has no URLs if the responder's release does not report them. */
    static Member responder(MembersResponse response) {
        return Member.fromProto(response.getResponder());
    }

    /** A waiting server has no cluster ID. */
    static boolean isWaiting(MembersResponse response) {
        return response.getClusterId() == 0;
    }

    static boolean isLeader(MembersResponse response) {
        return response.getLeader() && response.getMembersCount() > 0;
    }

    /** Whether the responder may run a release that reports no leader and adds no members. */
    static boolean predatesAuto(MembersResponse response) {
        return !response.hasResponder() && !response.getAutomatic();
    }

    /** True unless the responses show a difference. */
    static boolean haveSameHistory(MembersResponse first, MembersResponse second) {
        ClusterIdentityClaim ours = history(first);
        ClusterIdentityClaim theirs = history(second);
        return first.getClusterId() == second.getClusterId()
                && (ours == null
                        || theirs == null
                        || ours.history().getId() == theirs.history().getId());
    }

    static @Nullable ClusterIdentityClaim history(MembersResponse response) {
        try {
            return response.getHistory().isEmpty() ? null : ClusterIdentityClaim.decode(response.getHistory());
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
