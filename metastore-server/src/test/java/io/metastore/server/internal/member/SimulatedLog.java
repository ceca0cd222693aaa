package io.metastore.server.internal.member;

import io.metastore.api.log.History;
import io.metastore.storage.cluster.Member;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The replicated state after an entry, in {@link SimulatedPods}.
 *
 * @param dropped the members that a force has removed, which a joining member meets while it replays the log
 * @param writes the IDs of the acknowledged writes
 */
record SimulatedLog(
        History history,
        long index,
        List<Member> members,
        Set<Long> removed,
        List<Member> dropped,
        Set<Long> writes,
        boolean alarmed) {

    static SimulatedLog first(History history, List<Member> members, Set<Long> restored) {
        return new SimulatedLog(history, 1, members, Set.of(), List.of(), restored, false);
    }

    long historyId() {
        return history.getId();
    }

    Optional<Member> find(long id) {
        for (Member member : members) { // a stream here takes 5 % of the simulation's time
            if (member.id() == id) {
                return Optional.of(member);
            }
        }
        return Optional.empty();
    }

    /** As in Raft's configuration, a member that was added as a voter votes only once it has started. */
    List<Member> voters() {
        return members.stream()
                .filter(member -> !member.learner() && member.hasStarted())
                .toList();
    }

    SimulatedLog write(long id) {
        return new SimulatedLog(history, index + 1, members, removed, dropped, with(writes, id), alarmed);
    }

    SimulatedLog next() {
        return alarm(alarmed);
    }

    SimulatedLog alarm(boolean active) {
        return new SimulatedLog(history, index + 1, members, removed, dropped, writes, active);
    }

    SimulatedLog put(Member member) {
        List<Member> next = new ArrayList<>(without(member.id()));
        next.add(member);
        return new SimulatedLog(history, index + 1, next, removed, dropped, writes, alarmed);
    }

    SimulatedLog remove(long id) {
        return new SimulatedLog(history, index + 1, without(id), with(removed, id), dropped, writes, alarmed);
    }

    SimulatedLog force(Member survivor, History next) {
        List<Member> others = without(survivor.id());
        Set<Long> gone = new HashSet<>(removed);
        others.forEach(member -> gone.add(member.id()));
        return new SimulatedLog(next, index + 1, List.of(survivor), gone, others, writes, alarmed);
    }

    private List<Member> without(long id) {
        return members.stream().filter(member -> member.id() != id).toList();
    }

    private static Set<Long> with(Set<Long> ids, long id) {
        Set<Long> more = new HashSet<>(ids);
        more.add(id);
        return more;
    }
}
