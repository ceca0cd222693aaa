package io.metastore.server.internal.replication.cluster;

import io.metastore.api.EtcdError;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.raft.Leadership;
import io.metastore.raft.RaftException;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.replication.BlockingCalls;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership on request and before shutdown (etcd: server.go, MoveLeader, TryTransferLeadershipOnShutdown).
 * An operator's request overrides the leader priorities for the length of a {@link LeaderHold}.
 */
public final class LeadershipTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);
    private static final long POLL_MILLIS = 10;

    /** Election timeouts for which a stopping leader stays, because its successor may need its vote. */
    private static final int MAX_ELECTION_TIMEOUTS = 7;

    /** Notifies a member that an operator has chosen it as the leader of a term. */
    private static final PeerMethod<Long, Body> HOLD = new PeerMethod<>("HoldLeadership", Codec.LONG, Codec.EMPTY);

    private final RaftNode raft;
    private final PeerNetwork peers;
    private final long self;
    private final BlockingCalls blocking;
    private final Duration electionTimeout;
    private final LeaderHold hold;
    private final AtomicInteger movesInFlight = new AtomicInteger();
    private volatile SuccessorOrder successors = SuccessorOrder.BY_LOG;
    private volatile @Nullable Begun byPriority;

    /** A transfer that neither an operator nor a shutdown has started. */
    private record Begun(long target, long term, long atNanos) {}

    public LeadershipTransfer(
            RaftNode raft, PeerNetwork peers, long self, BlockingCalls blocking, Duration electionTimeout) {
        this.raft = raft;
        this.peers = peers;
        this.self = self;
        this.blocking = blocking;
        this.electionTimeout = electionTimeout;
        this.hold = new LeaderHold(electionTimeout, System::nanoTime);
        HOLD.serve(peers, term -> {
            hold.start(term);
            return CompletableFuture.completedFuture(Body.NONE);
        });
    }

    /**
     * Completes when the target is the leader. Each attempt stalls writes, so retries back off.
     *
     * @param abandoned whether the caller has stopped waiting, which ends the retries
     */
    public CompletableFuture<Void> moveTo(long member, BooleanSupplier abandoned) {
        if (!raft.leadership().self()) {
            return CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
        }
        if (!raft.members().voters().contains(member)) {
            return CompletableFuture.failedFuture(EtcdError.BAD_LEADER_TRANSFEREE.exception());
        }
        movesInFlight.incrementAndGet();
        // Too late for a hold. This check follows the count above, and beginUnlessHeld does both in the other order.
        CompletableFuture<Void> moved = member == self && pendingTarget().isPresent()
                ? CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception())
                : blocking.run(() -> move(member, abandoned));
        return moved.whenComplete((_, _) -> movesInFlight.decrementAndGet());
    }

    private void move(long member, BooleanSupplier abandoned) throws InterruptedException {
        Backoff backoff = new Backoff(electionTimeout.multipliedBy(2), ChronoUnit.FOREVER.getDuration());
        long tryAtNanos = System.nanoTime();
        Leadership leadership = raft.leadership();
        while (leadership.leaderMemberId() != member) {
            if (abandoned.getAsBoolean()) {
                throw EtcdError.TIMEOUT_LEADER_TRANSFER.exception();
            }
            long now = System.nanoTime();
            if (!leadership.self()) {
                // However long an attempt lasts, clients are served before the next one.
                tryAtNanos = now + Math.max(tryAtNanos - now, electionTimeout.toNanos());
            } else if (now - tryAtNanos >= 0 && begin(member)) {
                // In advance too, because this member may learn of the election late.
                requestHold(member, leadership.term() + 1);
                tryAtNanos = now + backoff.next().toNanos();
            }
            Thread.sleep(POLL_MILLIS);
            leadership = raft.leadership();
        }
        requestHold(member, leadership.term());
    }

    private void requestHold(long member, long term) {
        if (member == self) {
            hold.start(term);
        } else {
            var _ = HOLD.call(peers, member, term, electionTimeout);
        }
    }

    /** For how long this member still leads by an operator's choice; zero on a follower. */
    public Duration remainingHold() {
        Leadership now = raft.leadership();
        return now.self() ? hold.remaining(now.term()) : Duration.ZERO;
    }

    /** Starts one transfer, unless an operator has chosen a leader or Raft refuses. */
    boolean beginUnlessHeld(long member) {
        if (isHeld()) {
            return false;
        }
        byPriority = new Begun(member, raft.leadership().term(), System.nanoTime());
        boolean begun = !isHeld() && begin(member);
        if (!begun) {
            byPriority = null;
        }
        return begun;
    }

    private boolean isHeld() {
        return movesInFlight.get() > 0 || !remainingHold().isZero();
    }

    /** The target of a transfer by priority that may still complete. Raft aborts one after an election timeout. */
    private Optional<Long> pendingTarget() {
        Begun begun = byPriority;
        Leadership now = raft.leadership();
        return begun != null
                        && (now.term() == begun.term() || !now.hasLeader())
                        && System.nanoTime() - begun.atNanos() < electionTimeout.toNanos()
                ? Optional.of(begun.target())
                : Optional.empty();
    }

    /** Sets the order in which {@link #beginHandOver} considers the voters. */
    void prefer(SuccessorOrder order) {
        successors = order;
    }

    private boolean begin(long member) {
        try {
            raft.transferLeadership(member);
            LOG.info("leadership transfer started to={}", Long.toHexString(member));
            return true;
        } catch (RaftException.Refused refused) {
            LOG.debug("leadership not transferred", refused);
            return false;
        }
    }

    /**
     * Starts a transfer to the best voter by the {@link SuccessorOrder} and returns it; empty if this member is not the leader or cannot
     * transfer now.
     */
    public Optional<Long> beginHandOver() {
        if (!raft.leadership().self()) {
            return Optional.empty();
        }
        return raft.members().voters().stream()
                .filter(voter -> voter != self && peers.connectedFor(voter) != null)
                .max(successors.comparator(voter -> raft.lastLogIndexOf(voter).orElse(0)))
                .filter(this::begin);
    }

    /** Before this member stops: as {@link #beginHandOver}, and waits until the transfer completes or is aborted. */
    public void handOver() {
        Optional<Long> next = beginHandOver().or(this::pendingTarget);
        if (next.isEmpty()) {
            return;
        }
        long start = System.nanoTime();
        while (raft.leadership().leaderMemberId() != next.get()) {
            long timeouts = (System.nanoTime() - start) / electionTimeout.toNanos();
            boolean electing = !raft.latestLeadership().hasLeader() && peers.connectedFor(next.get()) != null;
            if (timeouts >= (electing ? MAX_ELECTION_TIMEOUTS : 1)) {
                break;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        LOG.info("leadership transfer finished to={}", Long.toHexString(next.get()));
    }
}
