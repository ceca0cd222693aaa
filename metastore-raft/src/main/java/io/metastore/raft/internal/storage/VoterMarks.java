package io.metastore.raft.internal.storage;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a member whose files were replaced by an older copy from voting with a log that lacks entries it has acknowledged.
 *
 * <p>A member's <em>mark</em> is the last committed entry that it is known to have had on disk. Raft never removes such an
 * entry, so a log that ends before its mark has <em>gone back</em>. Leaders publish the marks, every member stores them, and
 * vote requests and responses carry them.
 *
 * <p>Suppose that m3 stops with a mark of 20 for m2. Then m1 and m2 commit entry 21, and m2 returns with a log that ends at 5.
 * Raft would let m2 and m3 elect m3, which lacks entry 21. Instead m2 learns of its mark from m3, and votes for nobody until a
 * leader has sent it everything. Reaching the mark is not enough, because m2 may have had more.
 *
 * <p>If a majority has gone back, no leader could arise. So a candidate that has heard from all voters, and has the newest
 * log of them, may count every vote: no entry that still exists can then be lost. These rules only withhold votes, so each
 * election that they allow is also one of Raft.
 *
 * <p>The copies may still have lost entries that no member remembers. So a candidate that wins while it knows of a voter that
 * has gone back begins its term with a <em>recovery entry</em>, and that voter has not caught up until it has this entry.
 *
 * <p>It does no I/O and reads no clock. Thread-safe.
 *
 * <p>A copy that was taken after the lagging member had stopped passes too,
 * because no running member knows of more. {@code LeaderCheck} then keeps the new leader from overwriting the lost
 * entries.
 */
public class VoterMarks {
    /** The oldest marks beyond this number are those of removed members. */
    public static final int MAX_MARKS = 32;

    /** A log entry. The order is that of Raft's up-to-date rule. */
    public record Position(long term, long index) implements Comparable<Position> {
        public static final Position NONE = new Position(0, 0);

        @Override
        public int compareTo(Position other) {
            return term == other.term ? Long.compare(index, other.index) : Long.compare(term, other.term);
        }

        boolean isBefore(Position other) {
            return compareTo(other) < 0;
        }
    }

    /**
     * A member's account of itself and its peers.
     *
     * @param last the end of its log
     * @param wentBack whether it has gone back and has not caught up since
     * @param newest whether it is a candidate that has heard from all voters, and none has a newer log
     */
    public record Report(Position last, boolean wentBack, boolean newest, Map<Long, Position> marks) {
        /** The report of a peer that sends no marks. */
        public static Report of(Position last) {
            return new Report(last, false, false, Map.of());
        }
    }

    /** A peer's log ended at {@code theirs} when this member's ended at {@code own}. */
    private record Sighting(Report theirs, Position own, long time) {}

    private final long self;
    private final Supplier<Position> log;
    private final long sightingLife;

    private final Map<Long, Position> marks = new HashMap<>();
    private final Map<Long, Sighting> sightings = new HashMap<>();

    /** The voters whose votes this member has counted in {@link #campaignTerm}. */
    private final Map<Long, Report> supporters = new HashMap<>();

    private long campaignTerm;

    /** The index of the recovery entry, if the campaign in {@link #campaignTerm} needs one; otherwise 0. */
    private long recoveryIndex;

    private volatile boolean wentBack;

    /** The entry with which a member that went back has caught up; null until it has met a leader. */
    private @Nullable Position target;

    /**
     * Starts from the report that this member has stored.
     *
     * @param log returns the end of this member's log. It is read under this object's lock, so that it is never older than a mark
     * @param sightingLife how long a peer's log counts as known, in the unit of the {@code now} arguments
     */
    public VoterMarks(long self, Report stored, Supplier<Position> log, long sightingLife) {
        this.self = self;
        this.log = log;
        this.sightingLife = sightingLife;
        this.wentBack = stored.wentBack;
        marks.putAll(stored.marks);
    }

    /** Whether this member is known to have gone back. Takes no lock. */
    public boolean wentBack() {
        return wentBack;
    }

    /** The part of the report that must survive a restart. */
    public synchronized Report stored() {
        return new Report(Position.NONE, wentBack, false, Map.copyOf(marks));
    }

    // Replication

    /**
     * Returns the report of this member as the leader.
     *
     * @param held for each member, a committed entry that it has on disk
     */
    public synchronized Report lead(Map<Long, Position> held) {
        forgetBeyond(log.get());
        merge(held);
        wentBack = false;
        target = null;
        Position last = log.get();
        return new Report(
                new Position(last.term, Math.max(last.index, recoveryIndex)), check(), false, Map.copyOf(marks));
    }

    /** The index of the recovery entry with which this member must begin a term that it has won; 0 if it needs none. */
    public synchronized long recoveryIndex(long term) {
        return term == campaignTerm ? recoveryIndex : 0;
    }

    /**
     * Takes a request of the current leader, before its entries are appended.
     *
     * @param leader its report; the term of {@link Report#last} is the leader's
     */
    public synchronized void follow(Report leader) {
        recoveryIndex = 0;
        if (!leader.marks.isEmpty()) {
            forgetBeyond(leader.last);
        }
        merge(leader.marks);
        if (check() && (target == null || target.term < leader.last.term)) {
            target = leader.last;
        }
    }

    /** Entries beyond a leader's log are lost for good, by a force or because all copies were older. Nobody can regain them. */
    private void forgetBeyond(Position leaderLast) {
        marks.values().removeIf(leaderLast::isBefore);
    }

    // Elections

    /** Returns the report for this member's vote requests. */
    public synchronized Report campaign(Set<Long> voters, long now) {
        return report(isNewestOf(voters, now));
    }

    /** Returns the report for this member's vote responses. */
    public synchronized Report respond() {
        return report(false);
    }

    /** Takes the report in a vote request or response. Call it before {@link #mayVoteFor} or {@link #mayCount}. */
    public synchronized void hear(long member, Report report, long now) {
        merge(report.marks);
        sightings.values().removeIf(sighting -> now - sighting.time > sightingLife);
        sightings.put(member, new Sighting(report, log.get(), now));
    }

    /** Forgets the logs of the peers, which a leader changes. */
    public synchronized void leaderKnown() {
        sightings.clear();
    }

    /** Whether this member may grant a vote or pre-vote, if Raft's rules allow it too. */
    public synchronized boolean mayVoteFor(long candidate, Report report) {
        return !(check() || hasGoneBack(candidate, report)) || report.newest;
    }

    /**
     * Whether this member may count a granted vote or pre-vote. Of five members, m2 may have voted before the response of m3
     * shows that m2 has gone back. The campaign then fails, and the next one tells m2.
     */
    public synchronized boolean mayCount(
            long voter, Report report, long term, boolean preVote, Set<Long> voters, long now) {
        if (!preVote && term > campaignTerm) {
            campaignTerm = term;
            supporters.clear();
            recoveryIndex = 0;
        }
        boolean doubtful = check()
                || hasGoneBack(voter, report)
                || (!preVote
                        && supporters.entrySet().stream().anyMatch(one -> hasGoneBack(one.getKey(), one.getValue())));
        boolean counts = !doubtful || isNewestOf(voters, now);
        if (counts && !preVote && term == campaignTerm) {
            supporters.put(voter, report);
            if (log.get().term < term && (doubtful || hasSeenOlderCopy(voters))) {
                recoveryIndex = log.get().index + 2; // after the configuration entry with which every term begins
            }
        }
        return counts;
    }

    /** A delayed request can end before its sender's mark without any loss. A voter that has heard its mark reports the loss itself. */
    private boolean hasSeenOlderCopy(Set<Long> voters) {
        return sightings.entrySet().stream()
                .anyMatch(seen -> voters.contains(seen.getKey()) && seen.getValue().theirs.wentBack);
    }

    protected boolean isNewestOf(Set<Long> voters, long now) {
        Position own = log.get();
        sightings.values().removeIf(seen -> now - seen.time > sightingLife || !seen.own.equals(own));
        // The voters of an older copy can lack a member that was promoted later, so every known log counts.
        return voters.stream().allMatch(voter -> voter == self || sightings.containsKey(voter))
                && sightings.values().stream().noneMatch(seen -> own.isBefore(seen.theirs.last));
    }

    private boolean hasGoneBack(long member, Report report) {
        return report.wentBack || report.last.isBefore(markOf(member));
    }

    protected Position markOf(long member) {
        return marks.getOrDefault(member, Position.NONE);
    }

    /** Updates and returns {@link #wentBack}. */
    private boolean check() {
        Position last = log.get();
        if (last.isBefore(markOf(self))) {
            wentBack = true;
        } else if (target != null && !last.isBefore(target)) {
            wentBack = false;
            target = null;
        }
        return wentBack;
    }

    private Report report(boolean newest) {
        return new Report(log.get(), check(), newest, Map.copyOf(marks));
    }

    private void merge(Map<Long, Position> more) {
        more.forEach((member, mark) -> marks.merge(member, mark, BinaryOperator.maxBy(Comparator.naturalOrder())));
        while (marks.size() > MAX_MARKS) {
            marks.remove(Collections.min(marks.entrySet(), Map.Entry.comparingByValue())
                    .getKey());
        }
    }
}
