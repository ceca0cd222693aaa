package io.metastore.server.internal.replication.cluster;

import io.metastore.raft.RaftMembers;
import io.metastore.storage.cluster.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Plans single-step changes from the Raft configuration to the committed member list. A new voter stays a Raft learner
 * until it has caught up, so adding a member that never starts cannot cost the quorum.
 *
 * <p>A learner is not promoted during the transfer of a Raft snapshot, because jraft would restart the transfer.
 */
final class ConfChangePlanner {

    private ConfChangePlanner() {}

    /**
     * Returns the next configuration, or the current one if no change is needed. The leader is removed last. With two
     * voters it must first transfer leadership, so two departing voters would otherwise pass it back and forth.
     *
     * @param caughtUp whether a learner has nearly all of the log
     */
    static RaftMembers next(
            long leader, RaftMembers now, Collection<Member> listed, Collection<Long> removed, LongPredicate caughtUp) {
        List<Long> leaving = new ArrayList<>(removed);
        leaving.sort(Comparator.comparing(id -> id == leader));
        for (long id : leaving) {
            if (now.contains(id) && !now.voters().equals(Set.of(id))) {
                return new RaftMembers(without(now.voters(), id), without(now.learners(), id));
            }
        }
        for (Member member : listed) {
            if (!now.contains(member.id())) {
                return new RaftMembers(now.voters(), with(now.learners(), member.id()));
            }
        }
        for (Member member : listed) {
            long id = member.id();
            if (!member.learner() && now.learners().contains(id) && caughtUp.test(id)) {
                return new RaftMembers(with(now.voters(), id), without(now.learners(), id));
            }
        }
        return now;
    }

    private static Set<Long> with(Set<Long> ids, long id) {
        Set<Long> more = new HashSet<>(ids);
        more.add(id);
        return more;
    }

    private static Set<Long> without(Set<Long> ids, long id) {
        Set<Long> remaining = new HashSet<>(ids);
        remaining.remove(id);
        return remaining;
    }
}
