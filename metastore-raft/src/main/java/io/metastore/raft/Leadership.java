package io.metastore.raft;

/**
 * Who leads, as this member knows it.
 *
 * @param term the term it was learnt in
 * @param leaderMemberId 0 if there is no leader
 * @param self whether this member leads
 * @param ready whether this member leads and has applied an entry of its own term: only then does it know
 *     everything that was committed before
 */
public record Leadership(long term, long leaderMemberId, boolean self, boolean ready) {

    public boolean hasLeader() {
        return leaderMemberId != 0;
    }
}
