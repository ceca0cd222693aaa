package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.util.Utils;
import io.metastore.raft.internal.runtime.PeerIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a pre-vote without waiting for the election timeout when the transport reports that the leader has exited.
 * The report only expires this member's own timer, so an election still needs a quorum that has lost the leader.
 * It also starts one when the leader has been silent for one to two election timeouts, as etcd does. jraft's timer only
 * samples the silence at such intervals, and so takes up to three.
 * Voters take turns in the order of their IDs, which avoids split votes. Thread-safe.
 */
public final class FastFailover {
    private static final Logger log = LoggerFactory.getLogger(FastFailover.class);

    /** The first voter waits this fraction of a turn for its peers to notice the leader's exit. */
    private static final int FIRST_DELAY_DIVISOR = 5;
    /** Turns per voter. After these, jraft's randomized timer takes over. */
    private static final int TURNS = 4;

    /** The local Raft node's election state and election timer. */
    interface LocalNode {
        long memberId();

        Set<Long> voters();

        boolean isFollower();

        /** Returns 0 if no leader is known. */
        long leaderId();

        long electionTimeoutMillis();

        long millisSinceLeaderContact();

        /** The role and the leader do not change while this lock is held. */
        Lock exclusiveLock();

        /** Backdates the last leader contact by an election timeout, so that this member grants pre-votes. */
        void expireLeaderContact();

        /** Starts a pre-vote. Has no effect once this member has voted or heard from a leader. */
        void fireElectionTimeout();
    }

    /** Runs delayed tasks on a single thread that may block on the node lock. */
    interface Scheduler {
        void schedule(Runnable task, long delayNanos);
    }

    private final LocalNode node;
    private final Scheduler scheduler;
    private final LongSupplier nanoTime;
    private final long turnNanos;
    private volatile long yieldUntilNanos;

    /** Confined to the scheduler's thread. */
    private boolean campaigning;

    /**
     * Creates the failover of a jraft node, on the system clock.
     *
     * @param executor a single thread that may block on the node lock
     */
    public FastFailover(PatchedNode node, ScheduledExecutorService executor, Duration heartbeatInterval) {
        this(new JraftNode(node), schedulerOf(executor), System::nanoTime, heartbeatInterval);
    }

    FastFailover(LocalNode node, Scheduler scheduler, LongSupplier nanoTime, Duration heartbeatInterval) {
        this.node = node;
        this.scheduler = scheduler;
        this.nanoTime = nanoTime;
        this.turnNanos = heartbeatInterval.toNanos() / 2;
        this.yieldUntilNanos = nanoTime.getAsLong();
    }

    public void memberDown(long member) {
        scheduler.schedule(() -> suspect(member), 0);
    }

    /** Starts watching the leader's silence, once the node is initialized. */
    public void start() {
        scheduler.schedule(() -> checkSilence(randomTimeoutMillis()), 0);
    }

    private long randomTimeoutMillis() {
        long timeout = node.electionTimeoutMillis();
        return timeout + ThreadLocalRandom.current().nextLong(timeout);
    }

    private void checkSilence(long timeoutMillis) {
        long leftMillis = timeoutMillis - node.millisSinceLeaderContact();
        if (leftMillis > 0) {
            scheduler.schedule(() -> checkSilence(timeoutMillis), TimeUnit.MILLISECONDS.toNanos(leftMillis));
            return;
        }
        // A leader's own contact time is always old.
        if (node.isFollower()) {
            long leader = node.leaderId();
            if (leader != 0) {
                startTurns(leader, "is silent");
            }
        }
        long next = randomTimeoutMillis();
        scheduler.schedule(() -> checkSilence(next), TimeUnit.MILLISECONDS.toNanos(next));
    }

    /** Gives the candidate time to request votes before this member competes with it. */
    public void preVoteGranted() {
        yieldUntilNanos = nanoTime.getAsLong() + 2 * turnNanos;
    }

    private void suspect(long member) {
        Lock lock = node.exclusiveLock();
        lock.lock();
        try {
            if (node.isFollower() && node.leaderId() == member) {
                node.expireLeaderContact();
                startTurns(member, "refuses connections");
            }
        } finally {
            lock.unlock();
        }
    }

    private void startTurns(long leader, String symptom) {
        List<Long> voters = new ArrayList<>(node.voters());
        voters.remove(Long.valueOf(leader));
        Collections.sort(voters);
        int rank = voters.indexOf(node.memberId());
        if (rank >= 0 && !campaigning) {
            campaigning = true;
            log.info("the leader {}, starting a pre-vote leader={}", symptom, Long.toHexString(leader));
            scheduler.schedule(
                    () -> takeTurn(TURNS, voters.size() * turnNanos),
                    turnNanos / FIRST_DELAY_DIVISOR + rank * turnNanos);
        }
    }

    private void takeTurn(int left, long periodNanos) {
        campaigning = left > 1;
        if (campaigning) {
            scheduler.schedule(() -> takeTurn(left - 1, periodNanos), periodNanos);
        }
        if (nanoTime.getAsLong() - yieldUntilNanos >= 0) {
            node.fireElectionTimeout();
        }
    }

    private static Scheduler schedulerOf(ScheduledExecutorService executor) {
        return (task, delayNanos) -> {
            try {
                var _ = executor.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException closing) {
                // A closing member does not campaign.
            }
        };
    }

    private static final class JraftNode implements LocalNode {
        private final PatchedNode node;

        JraftNode(PatchedNode node) {
            this.node = node;
        }

        @Override
        public long memberId() {
            return PeerIds.memberId(node.getServerId());
        }

        @Override
        public Set<Long> voters() {
            return PeerIds.members(node.getCurrentConf()).voters();
        }

        @Override
        public boolean isFollower() {
            return node.getNodeState() == State.STATE_FOLLOWER;
        }

        @Override
        public long leaderId() {
            return PeerIds.memberId(node.getLeaderId());
        }

        @Override
        public long electionTimeoutMillis() {
            return node.getOptions().getElectionTimeoutMs();
        }

        @Override
        public long millisSinceLeaderContact() {
            long contact = node.internals().lastLeaderContact();
            return Utils.monotonicMs() - contact;
        }

        @Override
        public Lock exclusiveLock() {
            return node.exclusiveLock();
        }

        @Override
        public void expireLeaderContact() {
            node.internals().setLastLeaderContact(Utils.monotonicMs() - electionTimeoutMillis());
        }

        @Override
        public void fireElectionTimeout() {
            node.internals().fireElectionTimeout();
        }
    }
}
