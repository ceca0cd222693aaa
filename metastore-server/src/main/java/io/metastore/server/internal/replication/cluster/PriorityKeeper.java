package io.metastore.server.internal.replication.cluster;

import com.google.common.collect.Comparators;
import io.metastore.api.rpc.AlarmType;
import io.metastore.internal.concurrent.Completions;
import io.metastore.raft.Leadership;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.PriorityRule.Voter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves leadership to the voter with the highest {@code --leader-priority}. The leader polls the voters' {@link
 * PeerStatus}, and {@link PriorityRule} decides. A priority changes only with a restart, so while all are equal the
 * leader polls each voter once per connection.
 *
 * <p>{@link #tick} and the handling of responses are confined to the maintenance thread.
 */
public final class PriorityKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(PriorityKeeper.class);

    /** A voter's priority, and the time of the request that returned it. */
    private record Known(int priority, long askedNanos) {}

    /** A poll's term and start, and the commit index that a caught-up voter has applied by then. */
    private record Poll(long term, long askedNanos, long requiredIndex) {}

    private final Replica replica;
    private final RaftNode raft;
    private final PeerNetwork peers;
    private final LeadershipTransfer transfer;
    private final int priority;
    private final Duration electionTimeout;
    private final Executor maintenance;
    private final HealthyStreak streak;
    private final PriorityRule rule;
    private final Map<Long, Known> known = new HashMap<>();
    private final LongAdder transfers = new LongAdder();
    private boolean polling;
    private long polledCommitIndex;
    private volatile boolean stopping;

    public PriorityKeeper(
            Replica replica,
            LeadershipTransfer transfer,
            int priority,
            Duration electionTimeout,
            Executor maintenance) {
        this.replica = replica;
        this.raft = replica.raft();
        this.peers = replica.peers();
        this.transfer = transfer;
        this.priority = priority;
        this.electionTimeout = electionTimeout;
        this.maintenance = maintenance;
        this.streak = new HealthyStreak(electionTimeout, System::nanoTime);
        this.rule = new PriorityRule(priority, electionTimeout, System::nanoTime);
    }

    /** The interval between calls to {@link #tick}. */
    public Duration interval() {
        return electionTimeout.dividedBy(2);
    }

    public int priority() {
        return priority;
    }

    /** The number of transfers that this member has started because of priorities. */
    public long transfers() {
        return transfers.sum();
    }

    /** This member's report to the leader. May wait for an election's fsync. */
    public Candidacy candidacy() {
        return new Candidacy(priority, streak.length(), reachedVoters());
    }

    /** Before a shutdown: this member no longer asks for leadership, and starts no further transfer by priority. */
    public void stop() {
        stopping = true;
        streak.stop();
    }

    /** Called periodically once the member serves clients. */
    public void tick() {
        Leadership now = raft.leadership();
        streak.sample(raft.applyLag(), now.self());
        rule.observe(now);
        if (!now.ready()) {
            transfer.prefer(SuccessorOrder.BY_LOG); // the last poll is outdated when this member leads again
            return;
        }
        if (polling || stopping) {
            return;
        }
        List<Long> voters = otherVoters().toList();
        known.keySet().retainAll(voters);
        if (prioritiesDiffer() || voters.stream().anyMatch(this::hasReconnected)) {
            poll(now.term(), voters);
        }
    }

    private boolean prioritiesDiffer() {
        return known.values().stream().anyMatch(voter -> voter.priority() != priority);
    }

    /** Whether the voter has not reported its priority on the current connection. */
    private boolean hasReconnected(long voter) {
        Known last = known.get(voter);
        Duration connected = peers.connectedFor(voter);
        return connected != null && (last == null || connected.toNanos() < System.nanoTime() - last.askedNanos());
    }

    private void poll(long term, List<Long> voters) {
        Poll poll = new Poll(term, System.nanoTime(), polledCommitIndex);
        polledCommitIndex = raft.committedIndex();
        polling = true;
        var _ = Completions.callAll(voters, this::request)
                .thenAcceptAsync(reports -> decide(poll, reports), maintenance)
                .exceptionally(failure -> {
                    if (!stopping) {
                        LOG.error("failed to check the leader priorities", failure);
                    }
                    return null;
                });
    }

    private CompletableFuture<Optional<PeerStatus.Report>> request(long voter) {
        return peers.connectedFor(voter) == null
                ? CompletableFuture.completedFuture(Optional.empty())
                : PeerStatus.request(peers, voter, electionTimeout);
    }

    private void decide(Poll poll, Map<Long, Optional<PeerStatus.Report>> reports) {
        polling = false;
        reports.forEach((voter, response) ->
                response.ifPresent(report -> known.put(voter, new Known(report.priority(), poll.askedNanos()))));
        Leadership now = raft.leadership();
        if (!now.ready() || now.term() != poll.term()) {
            return;
        }
        List<Voter> voters = reports.entrySet().stream()
                .map(entry -> entry.getValue()
                        .map(report -> judge(entry.getKey(), report, poll))
                        .orElseGet(() -> new Voter(entry.getKey(), Integer.MIN_VALUE, Duration.ZERO, false)))
                .toList();
        transfer.prefer(prioritiesDiffer() ? successorOrder(voters) : SuccessorOrder.BY_LOG);
        rule.followerRecovers(raft.isFollowerRecovering());
        Voter next = rule.choose(voters).orElse(null);
        if (next != null && !stopping && transfer.beginUnlessHeld(next.id())) {
            rule.transferStarted(next.id());
            transfers.increment();
            LOG.info(
                    "handing over to a voter of higher priority to={} priority={} own-priority={} next-wait-ms={}",
                    Long.toHexString(next.id()),
                    next.priority(),
                    priority,
                    rule.waitingPeriod(next.id()).toMillis());
        } else if (!stopping) {
            rule.takeWaitsToReport(voters).forEach(PriorityKeeper::logWait);
        }
    }

    private static void logWait(PriorityRule.Pending wait) {
        LOG.info(
                "waiting before a transfer to a voter of higher priority to={} priority={} wait-ms={} remaining-ms={}",
                Long.toHexString(wait.voter().id()),
                wait.voter().priority(),
                wait.period().toMillis(),
                wait.remaining().toMillis());
    }

    private Voter judge(long voter, PeerStatus.Report report, Poll poll) {
        Candidacy candidacy = report.candidacy();
        Duration connected = peers.connectedFor(voter);
        Duration healthyFor = connected == null || report.appliedIndex() < poll.requiredIndex() || !mayLead(voter)
                ? Duration.ZERO
                : Comparators.min(connected, candidacy.healthyFor());
        boolean reachable = isTwoWay(voter)
                && raft.lastLogIndexOf(voter).isPresent()
                && candidacy.reachedVoters() >= reachedVoters();
        return new Voter(voter, candidacy.priority(), healthyFor, reachable);
    }

    /** A removed member stays in Raft's configuration for a moment after it has left the member list. */
    private boolean mayLead(long voter) {
        return replica.state().members().find(voter).isPresent()
                && replica.state().alarms().active(AlarmType.NONE).stream()
                        .noneMatch(alarm -> alarm.getMemberID() == voter);
    }

    private SuccessorOrder successorOrder(List<Voter> voters) {
        return new SuccessorOrder(
                polledCommitIndex,
                voters.stream()
                        .filter(voter ->
                                voter.reachable() && !voter.healthyFor().isZero())
                        .collect(Collectors.toUnmodifiableMap(Voter::id, Voter::priority)));
    }

    private int reachedVoters() {
        return (int) otherVoters().filter(this::isTwoWay).count();
    }

    private boolean isTwoWay(long voter) {
        return peers.connectedFor(voter) != null && !peers.isOneWay(voter);
    }

    private Stream<Long> otherVoters() {
        return raft.members().voters().stream().filter(voter -> voter != replica.memberId());
    }
}
