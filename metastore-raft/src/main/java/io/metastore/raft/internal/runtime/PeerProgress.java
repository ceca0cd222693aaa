package io.metastore.raft.internal.runtime;

import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;

/** Tracks each follower's match index and the commit index that it was sent. Thread-safe. */
public final class PeerProgress {

    /** Notified when a follower acknowledges entries. */
    public interface Listener {

        /**
         * A follower acknowledged entries. Must not block.
         *
         * @param index its match index
         * @param known the commit index that it was sent
         */
        void taken(long index, long known);
    }

    private record Seen(long term, long lastLogIndex) {}

    private final Map<Long, Seen> seen = new ConcurrentHashMap<>();
    /** Match indexes from responses that jraft has processed. */
    private final Map<Long, Seen> taken = new ConcurrentHashMap<>();

    private final Map<Long, Long> toldCommitted = new ConcurrentHashMap<>();
    /** Members that were sent entries or a heartbeat. */
    private final Set<Long> called = ConcurrentHashMap.newKeySet();
    /** Pending InstallSnapshot requests: a new one can start before the previous one is abandoned. */
    private final Map<Long, Integer> snapshots = new ConcurrentHashMap<>();

    /** Members that were sent a snapshot and have not caught up since. */
    private final Set<Long> recovering = ConcurrentHashMap.newKeySet();

    private volatile Listener listener = (index, known) -> {};

    /** Sets the listener. */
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

    /** Whether the follower was sent a commit index that covers the entry. */
    public boolean wasTold(long member, long index) {
        return toldCommitted.getOrDefault(member, 0L) >= index;
    }

    /** The members that this leader has contacted since the last call. */
    public Set<Long> takeCalled() {
        Set<Long> those = Set.copyOf(called);
        called.removeAll(those);
        return those;
    }

    /** Call after jraft has processed the response, because jraft caps the commit index it sends at the match index. */
    public void taken(long member, long term, long index) {
        taken.merge(member, new Seen(term, index), PeerProgress::later);
        long known = toldCommitted.getOrDefault(member, 0L);
        // A lagging follower is sent only committed entries.
        if (index > known && !recovering.isEmpty() && !snapshots.containsKey(member)) {
            recovering.remove(member);
        }
        listener.taken(index, known);
    }

    /** Responses can arrive out of order. */
    private static Seen later(Seen one, Seen other) {
        boolean isOther = one.term == other.term ? one.lastLogIndex < other.lastLogIndex : one.term < other.term;
        return isOther ? other : one;
    }

    public void snapshotSending(long member) {
        snapshots.merge(member, 1, Integer::sum);
        recovering.add(member);
    }

    /** Whether a reachable follower is installing a snapshot, or has installed one and not yet reached {@code index}. */
    public boolean isAnyRecovering(long index, long term, LongPredicate reachable) {
        return recovering.stream()
                .filter(reachable::test)
                .anyMatch(member -> snapshots.containsKey(member)
                        || lastLogIndex(member, term).orElse(index) < index);
    }

    public void snapshotSent(long member) {
        snapshots.computeIfPresent(member, (id, calls) -> calls == 1 ? null : calls - 1);
    }

    /**
     * Empty if the follower has not responded in this term, or is receiving a snapshot because its next entry is
     * compacted.
     */
    public OptionalLong lastLogIndex(long member, long term) {
        Seen last = seen.get(member);
        return last == null || last.term != term || snapshots.containsKey(member)
                ? OptionalLong.empty()
                : OptionalLong.of(last.lastLogIndex);
    }

    /** Whether the follower has the entry but needs a heartbeat to learn that it is committed. */
    public boolean canBeTold(long member, long index) {
        Seen last = taken.get(member);
        return last != null && last.lastLogIndex >= index && !wasTold(member, index);
    }
}
