package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.util.Utils;
import io.metastore.raft.internal.runtime.PeerIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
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

    private final PatchedNode node;
    private final ScheduledExecutorService executor;
    private final long turnNanos;
    private volatile long yieldUntilNanos = System.nanoTime();

    /** Confined to the executor. */
    private boolean campaigning;

    /** @param executor a single thread that may block on the node lock */
    public FastFailover(PatchedNode node, ScheduledExecutorService executor, Duration heartbeatInterval) {
        this.node = node;
        this.executor = executor;
        this.turnNanos = heartbeatInterval.toNanos() / 2;
    }

    public void memberDown(long member) {
        schedule(() -> suspect(member), 0);
    }

    /** Starts watching the leader's silence, once the node is initialized. */
    public void start() {
        schedule(() -> checkSilence(randomTimeoutMillis()), 0);
    }

    private long randomTimeoutMillis() {
        long timeout = node.getOptions().getElectionTimeoutMs();
        return timeout + ThreadLocalRandom.current().nextLong(timeout);
    }

    private void checkSilence(long timeoutMillis) {
        long leftMillis = node.internals().lastLeaderContact() + timeoutMillis - Utils.monotonicMs();
        if (leftMillis > 0) {
            schedule(() -> checkSilence(timeoutMillis), TimeUnit.MILLISECONDS.toNanos(leftMillis));
            return;
        }
        // A leader's own contact time is always old.
        if (node.getNodeState() == State.STATE_FOLLOWER) {
            long leader = PeerIds.memberId(node.getLeaderId());
            if (leader != 0) {
                startTurns(leader, "is silent");
            }
        }
        long next = randomTimeoutMillis();
        schedule(() -> checkSilence(next), TimeUnit.MILLISECONDS.toNanos(next));
    }

    /** Gives the candidate time to request votes before this member competes with it. */
    public void preVoteGranted() {
        yieldUntilNanos = System.nanoTime() + 2 * turnNanos;
    }

    private void suspect(long member) {
        Lock lock = node.exclusiveLock();
        lock.lock();
        try {
            if (node.getNodeState() == State.STATE_FOLLOWER && PeerIds.memberId(node.getLeaderId()) == member) {
                node.internals()
                        .setLastLeaderContact(
                                Utils.monotonicMs() - node.getOptions().getElectionTimeoutMs());
                startTurns(member, "refuses connections");
            }
        } finally {
            lock.unlock();
        }
    }

    private void startTurns(long leader, String symptom) {
        List<Long> voters =
                new ArrayList<>(PeerIds.members(node.getCurrentConf()).voters());
        voters.remove(Long.valueOf(leader));
        Collections.sort(voters);
        int rank = voters.indexOf(PeerIds.memberId(node.getServerId()));
        if (rank >= 0 && !campaigning) {
            campaigning = true;
            log.info("the leader {}, starting a pre-vote leader={}", symptom, Long.toHexString(leader));
            schedule(
                    () -> takeTurn(TURNS, voters.size() * turnNanos),
                    turnNanos / FIRST_DELAY_DIVISOR + rank * turnNanos);
        }
    }

    private void takeTurn(int left, long periodNanos) {
        campaigning = left > 1;
        if (campaigning) {
            schedule(() -> takeTurn(left - 1, periodNanos), periodNanos);
        }
        if (System.nanoTime() - yieldUntilNanos >= 0) {
            node.internals().fireElectionTimeout(); // no effect once this member has voted or heard from a leader
        }
    }

    private void schedule(Runnable task, long delayNanos) {
        try {
            var unused = executor.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closing) {
            // A closing member does not campaign.
        }
    }
}
