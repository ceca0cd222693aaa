package io.metastore.raft;

/**
 * This member's view of the leader.
 *
 * @param term the term in which it was observed
 * @param leaderMemberId 0 if there is no leader
 * @param self whether this member is the leader
 * @param ready whether this member is the leader and has applied an entry of its term, and therefore all earlier
 *     committed entries
 */
public record Leadership(long term, long leaderMemberId, boolean self, boolean ready) {

    public boolean hasLeader() {
        return leaderMemberId != 0;
    }
}
