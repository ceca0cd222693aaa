package io.metastore.server.internal.member.running;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.RefuseWrites;
import io.metastore.server.internal.member.Callers;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.member.timeline.RelatedClusters;
import io.metastore.server.internal.net.peer.PeerHeaders;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a member that runs Raft exits or refuses writes, and what it reports to polls. {@link StopRules} has the reasons
 * that come from its own cluster, and {@link RelatedClusters} those that come from another. All I/O goes through the {@link
 * Host}, so that a simulation can run it. Times are in milliseconds. Thread-safe.
 *
 * <pre>
 * From            To           When
 * SEEKING_LEADER  CATCHING_UP  it knows a leader
 * CATCHING_UP     CAUGHT_UP    it has applied all committed entries
 * CAUGHT_UP       SERVING      it has looked for a related cluster, and has not exited
 *
 * In state          It                 When
 * any               exits as removed   a member of its own cluster confirms that
 * any               exits              so many voters have another timeline that it can never have a quorum. If it has
 *                                      data, provisional voters do not count, because they give way
 * any               exits              a peer knows that it has served, but its data does not; or its leader lacks
 *                                      writes that it has applied. The host reports both (see {@link StopRules})
 * before CAUGHT_UP  exits as a copy    it has no leader, and another process serves as this member at its peer URL
 * any               exits              it gives way to a related cluster; without a timeline, only from CAUGHT_UP
 * from CAUGHT_UP    refuses writes     its cluster and a related one both serve
 * from CAUGHT_UP    exits, or refuses  it is the only voter, but its timeline has a member that it has never known
 *                   writes
 * </pre>
 */
public class RunningMachine {
    /** A member without a leader polls its own peer URLs this often. */
    private static final long DUPLICATE_INTERVAL = 5_000;

    /** The most that listening adds to a start. It is two of a peer's pauses between dials. */
    private static final long MAX_LISTEN_DELAY = 1_000;

    /** A member passes through these in order, and never returns, not even if it loses its leader. */
    public enum State {
        SEEKING_LEADER,
        CATCHING_UP,
        CAUGHT_UP,
        SERVING
    }

    /** The member that the machine runs in. Only {@link #ask}, {@link #hasKeysInLog} and the actions may block. */
    public interface Host {
        /** The applied member list. */
        List<Member> members();

        /** The IDs that the applied member list has removed. */
        Set<Long> removed();

        long appliedIndex();

        /** Null below feature level 4. */
        @Nullable
        TimelineClaim timeline();

        /** Whether this is an initial member that has received nothing from its cluster. */
        boolean isEmptyFounder();

        /** Whether the applied state has ever had a key. */
        boolean hasStoredKey();

        /** Whether an entry that is not applied yet may store a key. */
        boolean hasKeysInLog();

        boolean hasJustFoundedAlone();

        boolean hasLeader();

        /** The voters of the Raft configuration. */
        Set<Long> voters();

        /** The unconnected members at whose URLs a server with another timeline runs. */
        Set<Long> peersWithOtherTimeline();

        Map<URI, MembersResponse> ask(Poll poll) throws InterruptedException;

        void exit(Exit step);

        void refuseWrites(RefuseWrites step);

        /** A member of this cluster and timeline, at this URL, has reported this member's removal. */
        void removedBy(URI url);

        /** The server at this URL has reported this member's removal, but is not of its cluster and timeline. */
        void ignoreRemovalBy(URI url);

        /** This member has data, and stays although a provisional cluster runs at the URLs of its voters. */
        void outlastProvisionalCluster();
    }

    private final BootstrapFlags flags;
    private final Seat seat;
    private final StopRules rules;
    private final RelatedClusters related;
    private final Host host;
    private final LongSupplier clock;
    private final long startedAt;
    /** Whether the member has joined without data. Its first handshakes then compare no timelines. */
    private final boolean joinedEmpty;

    private volatile State state = State.SEEKING_LEADER;

    /** The servers whose report of this member's removal is not checked yet. Only dialed URLs get here. */
    private final Set<URI> reporters = ConcurrentHashMap.newKeySet();

    /** Held during a comparison. A member must not begin to serve while one is in flight, because its result may be an exit. */
    private final Object comparing = new Object();

    private volatile long nextDuplicateCheck;
    private volatile boolean keysInLog;

    /** Set by {@link #dialed}. The server then reports its listed URLs as its own. */
    private volatile boolean reachedByDroppedMember;

    public RunningMachine(
            BootstrapFlags flags, Seat seat, StopRules rules, RelatedClusters related, Host host, LongSupplier clock) {
        this.flags = flags;
        this.seat = seat;
        this.rules = rules;
        this.related = related;
        this.host = host;
        this.clock = clock;
        this.startedAt = clock.getAsLong();
        TimelineClaim timeline = host.timeline();
        this.joinedEmpty = timeline != null && timeline.isEmpty() && !host.isEmptyFounder();
        this.nextDuplicateCheck = startedAt + Callers.LISTEN;
    }

    // States

    boolean hasReached(State wanted) {
        return state.compareTo(wanted) >= 0;
    }

    public synchronized void advanceTo(State next) {
        if (!hasReached(next)) {
            state = next;
        }
        if (next == State.SERVING) {
            related.serving();
        }
    }

    // Reports

    /** This member's response to a poll. Does not block. */
    public MembersResponse respond() {
        MemberReport report = describe(host.members());
        if (!hasReached(State.CAUGHT_UP) && !hasData()) {
            // If m1 has no key so far, m2's cluster must not give way to it. Only this response says so: m1 itself
            // gives way only once it has caught up, because its cluster may have keys.
            report = report.with(message -> message.setProvisional(true));
        }
        return report.message();
    }

    /**
     * The peer URLs that a handshake announces beside {@link Seat#announced}, given those of the applied member list.
     * The server may claim the listed ones once it has met a leader, because a leader dials no copy.
     */
    public List<URI> furtherUrls(List<URI> listed) {
        return MemberLists.union(
                hasReached(State.CATCHING_UP) ? listed : List.of(),
                hasReached(State.CAUGHT_UP) ? List.of() : seat.listedIfMoved());
    }

    private MemberReport describe(List<Member> members) {
        List<URI> urls = reachedByDroppedMember && seat.isDisplacedIn(members)
                ? seat.displacedFrom()
                : seat.claimedUrls(members);
        MemberReport report = MemberReport.of(flags.describe(seat.identity().memberId(), urls)
                .setClusterId(seat.identity().clusterId())
                .addAllMembers(MemberReport.encode(members))
                .addAllFormerMembers(MemberReport.encode(seat.former()))
                .addAllSoleFounder(MemberReport.encode(related.founder()))
                .setAppliedIndex(host.appliedIndex())
                .setHistory(MemberReport.encode(host.timeline()))
                .setNoData(host.isEmptyFounder())
                .setProvisional(hasReached(State.CAUGHT_UP) && (!host.hasStoredKey() || host.hasJustFoundedAlone()))
                .build());
        boolean serving = hasReached(State.SERVING) && host.hasLeader() && report.runsAtItsUrls();
        return serving ? report.with(message -> message.setServingMillis(1)) : report;
    }

    private boolean hasData() {
        return host.hasStoredKey() || (keysInLog && !hasReached(State.CAUGHT_UP));
    }

    /** While the member replays its log, its applied list can be any earlier one. */
    private List<Member> knownMembers() {
        return hasReached(State.CAUGHT_UP) ? host.members() : seat.members();
    }

    // Events

    /** A handshake or a poll has shown a server of another cluster or timeline. Does not block. */
    public void metOtherCluster(List<URI> urls) {
        related.met(urls, clock.getAsLong());
    }

    /**
     * Sees each handshake. Does not block.
     *
     * <p>Suppose that m1 is listed at A, and is forced with flags that do not name A. It passes for a copy, which is
     * related to no cluster. If m2, which the force has dropped, then reaches it by dialing A, it is no copy. It must
     * compare itself with m2's cluster, or both would accept writes.
     */
    public void dialed(PeerHeaders caller) {
        if (caller.clusterId() == seat.identity().clusterId()
                && caller.to() == seat.identity().memberId()
                && caller.hasDialed(seat.displacedFrom())
                && seat.former().stream().anyMatch(member -> member.id() == caller.from())) {
            reachedByDroppedMember = true;
        }
        TimelineClaim own = host.timeline();
        if (caller.to() == seat.identity().memberId()
                && own != null
                && own.equals(caller.timeline())
                && isUnknownToSoleVoter(caller.from())) {
            metOtherCluster(caller.fromUrls());
        }
    }

    /** A sole voter has made every change of its list itself, unless it runs on an older copy. */
    private boolean isUnknownToSoleVoter(long member) {
        return isSoleVoter()
                && host.members().stream().noneMatch(known -> known.id() == member)
                && !host.removed().contains(member);
    }

    private boolean isSoleVoter() {
        return host.members().stream()
                .filter(member -> !member.learner())
                .map(Member::id)
                .toList()
                .equals(List.of(seat.identity().memberId()));
    }

    /** A server has refused this member as removed. */
    public void reportedRemoved(URI url) {
        if (host.removed().contains(seat.identity().memberId())) {
            host.removedBy(url);
        } else {
            reporters.add(url);
            metOtherCluster(List.of(url)); // a forced peer reports the members that it has dropped as removed
        }
    }

    /**
     * Enters {@link State#CAUGHT_UP}. Returns how long the member must listen for calls before it calls {@link #compare} and
     * serves. A sole voter needs no election, so after a force or a restore, or on an older copy, it could serve before its
     * former peers have dialed it.
     */
    public long caughtUp() {
        advanceTo(State.CAUGHT_UP);
        related.forgetPauses();
        metOtherCluster(urlsNotCompared());
        boolean local =
                BootstrapFlags.isLocal(flags.self()) && host.members().stream().allMatch(BootstrapFlags::isLocal);
        long remaining = startedAt + Callers.LISTEN - clock.getAsLong();
        return flags.checks() && !local && isSoleVoter() ? Math.clamp(remaining, 0, MAX_LISTEN_DELAY) : 0;
    }

    /**
     * If m4 joined while m1 was down, m1 dials it only now, and could serve before the handshake shows that m4 was forced
     * since. So {@link #compare} polls m4, as it does a caller. A member that has joined empty polls every peer.
     */
    private List<URI> urlsNotCompared() {
        List<URI> compared = joinedEmpty ? List.of() : MemberLists.urlsOf(seat.members());
        return host.members().stream()
                .filter(member -> member.id() != seat.identity().memberId())
                .flatMap(member -> PeerUrls.of(member).stream())
                .filter(url -> !compared.contains(url))
                .toList();
    }

    /** Call it periodically. Returns whether {@link #check} has work, which it has not in a healthy cluster. Does not block. */
    public boolean tick() {
        if (host.hasLeader()) {
            advanceTo(State.CATCHING_UP);
        }
        return isComparisonDue()
                || mayBeDuplicate()
                || !reporters.isEmpty()
                || !host.peersWithOtherTimeline().isEmpty();
    }

    /** Sends the polls that are due, and acts on the responses. */
    public void check() throws InterruptedException {
        if (!hasReached(State.CAUGHT_UP) && !hasData()) {
            keysInLog = host.hasKeysInLog();
        }
        checkReporters();
        if (mayBeDuplicate()) {
            checkDuplicate();
        }
        if (isComparisonDue()) {
            compare();
        }
        countVoters();
    }

    // Its own cluster

    private void checkReporters() throws InterruptedException {
        List<URI> urls = List.copyOf(reporters);
        if (urls.isEmpty()) {
            return;
        }
        urls.forEach(reporters::remove);
        MemberReport own = describe(MemberLists.union(knownMembers(), host.members()));
        ask(urls).forEach((url, reporter) -> {
            if (rules.confirmsRemoval(own, url, reporter)) {
                host.removedBy(url);
            } else {
                host.ignoreRemovalBy(url);
            }
        });
    }

    private boolean mayBeDuplicate() {
        return !hasReached(State.CAUGHT_UP) && clock.getAsLong() - nextDuplicateCheck >= 0 && !host.hasLeader();
    }

    private void checkDuplicate() throws InterruptedException {
        nextDuplicateCheck = clock.getAsLong() + DUPLICATE_INTERVAL;
        Map<URI, MemberReport> reports = ask(MemberLists.union(seat.announced(), seat.listedIfMoved()));
        if (!hasReached(State.CAUGHT_UP)) { // otherwise the response may be its own
            reports.forEach((url, report) ->
                    rules.duplicated(describe(host.members()), url, report).ifPresent(host::exit));
        }
    }

    private void countVoters() throws InterruptedException {
        Set<Long> voters = host.voters();
        List<Long> others =
                host.peersWithOtherTimeline().stream().filter(voters::contains).toList();
        Optional<Exit> exit = rules.outvoted(host.timeline(), voters.size(), others);
        MemberReport own = describe(knownMembers());
        // If m2 and m3 have founded an empty cluster, m1 stays with its data and they give way. They do so only if m1
        // can show them a committed timeline.
        if (exit.isPresent() && hasData() && own.timeline() != null) {
            Map<URI, MemberReport> reports = ask(
                    others.stream().flatMap(voter -> own.urlsOf(voter).stream()).toList());
            exit = rules.outvoted(host.timeline(), voters.size(), rules.established(others, own, reports));
            if (exit.isEmpty()
                    && reports.values().stream().anyMatch(report -> report.provisional() && report.serving())) {
                host.outlastProvisionalCluster();
            }
        }
        exit.ifPresent(host::exit);
    }

    private Map<URI, MemberReport> ask(List<URI> urls) throws InterruptedException {
        return MemberReport.of(host.ask(Poll.of(urls, "")));
    }

    // Related clusters

    /** A member that has no timeline yet loses nothing by waiting until it has caught up. */
    private boolean isComparisonDue() {
        TimelineClaim timeline = host.timeline();
        return (hasReached(State.CAUGHT_UP) || (timeline != null && timeline.committed()))
                && related.hasSuspects(knownMembers(), clock.getAsLong());
    }

    /** Looks for a related cluster. Blocks only if there are signs of one, or the member could have missed them. */
    public void compare() throws InterruptedException {
        synchronized (comparing) {
            Map<URI, MembersResponse> responses = new HashMap<>();
            boolean hadCallers = related.hasCallers(clock.getAsLong()); // they can expire during a slow poll
            for (Poll poll :
                    related.polls(describe(knownMembers()), !host.removed().isEmpty(), clock.getAsLong())) {
                responses.putAll(host.ask(poll));
                if (responses.isEmpty() && !hadCallers && !related.hasCallers(clock.getAsLong())) {
                    return;
                }
            }
            MemberReport own = describe(knownMembers());
            boolean keyless = own.provisional() && !host.hasStoredKey();
            Map<URI, MemberReport> reports = MemberReport.of(responses);
            boolean young = clock.getAsLong() - startedAt < DataLossDetector.YOUNG.toMillis();
            BootstrapStep step = reports.values().stream()
                    .filter(peer -> hasReached(State.CAUGHT_UP) && isUnknownToSoleVoter(peer.id()))
                    .flatMap(peer -> rules.outgrown(own, young, peer).stream())
                    .findFirst()
                    .or(() -> related.compare(withCurrentList(own), hasReached(State.SERVING), keyless, reports))
                    .orElse(null);
            if (step instanceof Exit exit) {
                host.exit(exit);
            } else if (step instanceof RefuseWrites refusal && hasReached(State.CAUGHT_UP)) {
                host.refuseWrites(refusal);
            }
        }
    }

    /**
     * Like a member that serves, a joiner that has caught up knows which listed members have started. So it ignores a test
     * copy at the URL of one that has not.
     */
    private MemberReport withCurrentList(MemberReport own) {
        return joinedEmpty && hasReached(State.CAUGHT_UP) ? own.with(message -> message.setServingMillis(1)) : own;
    }
}
