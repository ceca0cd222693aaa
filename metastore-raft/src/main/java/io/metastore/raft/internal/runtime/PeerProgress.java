package io.metastore.raft.internal.runtime;

import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How far the others are, as their answers say: the last entry that a member has in common with this leader's log, and the
 * last that it knows to be agreed on. Any thread.
 */
public final class PeerProgress {

    /** Told of each member that takes entries. */
    public interface Listener {

        /**
         * A member has taken entries. Must not block.
         *
         * @param index of the last one
         * @param known the last entry that the member was told is agreed on
         */
        void taken(long index, long known);
    }

    private record Seen(long term, long lastLogIndex) {}

    private final Map<Long, Seen> seen = new ConcurrentHashMap<>();
    /** The last entry that a member has taken, as far as jraft has heard. */
    private final Map<Long, Seen> taken = new ConcurrentHashMap<>();

    private final Map<Long, Long> toldCommitted = new ConcurrentHashMap<>();
    /** Who was told of entries, or that there are none. */
    private final Set<Long> called = ConcurrentHashMap.newKeySet();
    /** How many calls to take a snapshot have not been answered: a new one may be made before the last is given up. */
    private final Map<Long, Integer> snapshots = new ConcurrentHashMap<>();

    private volatile Listener listener = (index, known) -> {};

    /** From now on this one is told. */
    public void tell(Listener told) {
        listener = told;
    }

    public void answered(long member, long term, long lastLogIndex) {
        seen.put(member, new Seen(term, lastLogIndex));
    }

    /** Records the commit index that was sent to a follower. */
    public void told(long member, long index) {
        toldCommitted.merge(member, index, Math::max);
        called.add(member);
    }

    /** Whether the member was sent word that the entry is agreed on. */
    public boolean wasTold(long member, long index) {
        return toldCommitted.getOrDefault(member, 0L) >= index;
    }

    /** Whom this member has called as leader since this was last asked. */
    public Set<Long> takeCalled() {
        Set<Long> those = Set.copyOf(called);
        called.removeAll(those);
        return those;
    }

    /** To be called when jraft has heard of it, which tells a member of no entry that it is not known to have. */
    public void taken(long member, long term, long index) {
        taken.merge(member, new Seen(term, index), PeerProgress::later);
        listener.taken(index, toldCommitted.getOrDefault(member, 0L));
    }

    /** Answers come in any order. */
    private static Seen later(Seen one, Seen other) {
        boolean isOther = one.term == other.term ? one.lastLogIndex < other.lastLogIndex : one.term < other.term;
        return isOther ? other : one;
    }

    public void snapshotSending(long member) {
        snapshots.merge(member, 1, Integer::sum);
    }

    public void snapshotSent(long member) {
        snapshots.computeIfPresent(member, (id, calls) -> calls == 1 ? null : calls - 1);
    }

    /** Empty if the member has not answered in this term, or is sent a snapshot: what follows its last entry is in no log. */
    public OptionalLong lastLogIndex(long member, long term) {
        Seen last = seen.get(member);
        return last == null || last.term != term || snapshots.containsKey(member)
                ? OptionalLong.empty()
                : OptionalLong.of(last.lastLogIndex);
    }

    /** Whether a heartbeat would tell the member that the entry is agreed on: it has it, and does not know. */
    public boolean canBeTold(long member, long index) {
        Seen last = taken.get(member);
        return last != null && last.lastLogIndex >= index && !wasTold(member, index);
    }
}
