package io.metastore.raft.internal.runtime;

import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;

/** Tracks each follower's match index and the commit index that it was sent. Thread-safe. */
public final class PeerProgress {

    private record Acknowledged(long term, long lastLogIndex) {}

    private final Map<Long, Acknowledged> seen = new ConcurrentHashMap<>();

    private final Map<Long, Long> sentCommitIndexes = new ConcurrentHashMap<>();
    /** Members that were sent entries or a heartbeat. */
    private final Set<Long> contacted = ConcurrentHashMap.newKeySet();
    /** Pending InstallSnapshot requests: a new one can start before the previous one is abandoned. */
    private final Map<Long, Integer> snapshots = new ConcurrentHashMap<>();

    /** Members that were sent a snapshot and have not caught up since. */
    private final Set<Long> recovering = ConcurrentHashMap.newKeySet();

    public void answered(long member, long term, long lastLogIndex) {
        seen.put(member, new Acknowledged(term, lastLogIndex));
    }

    /** Records the commit index that was sent to a follower. */
    public void told(long member, long index) {
        sentCommitIndexes.merge(member, index, Math::max);
        contacted.add(member);
    }

    /** The members that this leader has contacted since the last call. */
    public Set<Long> takeCalled() {
        Set<Long> contactedMembers = Set.copyOf(contacted);
        contacted.removeAll(contactedMembers);
        return contactedMembers;
    }

    /** Records that a follower acknowledged the entries up to {@code index}. */
    public void taken(long member, long index) {
        long known = sentCommitIndexes.getOrDefault(member, 0L);
        // A lagging follower is sent only committed entries.
        if (index > known && !recovering.isEmpty() && !snapshots.containsKey(member)) {
            recovering.remove(member);
        }
    }

    public void snapshotSending(long member) {
        snapshots.merge(member, 1, Integer::sum);
        recovering.add(member);
    }

    /** A follower without space for the snapshot must not keep the leader from freeing its own. */
    public void snapshotRefused(long member) {
        recovering.remove(member);
    }

    /** Whether the follower was sent a snapshot and has not caught up since. */
    public boolean isRecovering(long member) {
        return recovering.contains(member);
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
        Acknowledged last = seen.get(member);
        return last == null || last.term != term || snapshots.containsKey(member)
                ? OptionalLong.empty()
                : OptionalLong.of(last.lastLogIndex);
    }
}
