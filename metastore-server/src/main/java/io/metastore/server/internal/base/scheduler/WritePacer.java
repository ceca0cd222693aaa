package io.metastore.server.internal.base.scheduler;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the share of the apply thread that one {@link WriteWindow} may use while the local engine stalls or another voter
 * lags, before the clients of that member time out. It polls the voters only while the write load is high enough to be
 * limited. Thread-safe.
 *
 * <p>The leader needs only a quorum, so heavy writers could otherwise leave a slower voter ever further behind. A voter
 * lags if its apply is more than a heartbeat interval late, not counting its own fsyncs.
 *
 * <p>With a follower that runs 30 % of the time, beside 64 writers of 50 keys each, a linearizable read on that follower takes
 * 0.5 s with pacing and 2.6 s without, when some time out. The writers lose two thirds of their throughput.
 *
 * <p>Pacing is bounded, so that one broken member cannot slow the cluster for good. A write is delayed by at most a
 * quarter of its timeout. A voter that has used up its allowance is ignored until it has caught up, and fails
 * {@code /readyz} once its reads time out.
 */
public final class WritePacer {
    /** A connection that uses less of the apply thread is never slowed. */
    static final double MIN_SHARE = 0.05;

    /** For how long one voter may delay writes. */
    static final long ALLOWANCE_NANOS = Duration.ofSeconds(30).toNanos();

    /** A voter whose lag has not fallen after this much delay at the lowest share is not helped by pacing. */
    static final long TRIAL_NANOS = Duration.ofSeconds(3).toNanos();

    /** The allowance refills at this fraction of the elapsed time. */
    private static final int REFILL_DIVISOR = 10;

    /** A lag is forgotten after this many polling intervals without a response. */
    private static final int STALE_INTERVALS = 10;

    private static final Logger LOG = LoggerFactory.getLogger(WritePacer.class);

    /** The sources of backlog. */
    public interface Cluster {
        long nanoTime();

        /** The total time that the local apply thread has worked. */
        long applyNanos(long now);

        /** May block briefly. */
        boolean isEngineStalled();

        List<Long> otherVoters();

        /** Requests a member's apply lag. Always completes. */
        CompletableFuture<Duration> lagOf(long member);
    }

    private static final class Voter {
        long lagNanos;
        long reportedAt;
        boolean polling;
        long allowanceNanos = ALLOWANCE_NANOS;
        boolean ignored;

        /** The delay at the lowest share since the lag last fell, and the highest lag in that time. */
        long trialNanos;

        long trialPeakNanos;
    }

    private final Cluster cluster;
    private final Executor executor;
    private final long intervalNanos;
    private final AtomicLong checkedAt;
    private final LongAdder delayNanos = new LongAdder();
    private volatile long applyNanosAtCheck;
    private volatile double share = 1;

    // Guarded by this.
    private final Map<Long, Voter> voters = new HashMap<>();
    private boolean stalled;
    private long polledAt;
    private long chargedNanos;

    /** @param interval the time between polls, and the lag that is tolerated */
    public WritePacer(Cluster cluster, Executor executor, Duration interval) {
        this.cluster = cluster;
        this.executor = executor;
        this.intervalNanos = interval.toNanos();
        this.polledAt = cluster.nanoTime();
        this.checkedAt = new AtomicLong(polledAt);
    }

    /** Returns the current share, up to 1. Does not block. */
    public double share(long now) {
        long last = checkedAt.get();
        if (now - last >= intervalNanos && checkedAt.compareAndSet(last, now)) {
            long applyNanos = cluster.applyNanos(now);
            boolean busy = applyNanos - applyNanosAtCheck > (now - last) * MIN_SHARE;
            applyNanosAtCheck = applyNanos;
            if (busy || share < 1) {
                try {
                    executor.execute(this::poll);
                } catch (RejectedExecutionException closing) {
                    share = 1;
                }
            }
        }
        return share;
    }

    /** Records that a window has delayed its writes because of its share. */
    public void delayed(long nanos) {
        delayNanos.add(nanos);
    }

    public double delaySeconds() {
        return delayNanos.sum() / 1e9;
    }

    private void poll() {
        for (long member : begin(cluster.isEngineStalled(), cluster.otherVoters())) {
            var _ = cluster.lagOf(member).whenComplete((lag, failure) -> reported(member, lag));
        }
    }

    /** Returns the voters that have no poll in flight. */
    private synchronized List<Long> begin(boolean engineStalled, List<Long> members) {
        long now = cluster.nanoTime();
        long elapsed = now - polledAt;
        long total = delayNanos.sum();
        // Several windows can be delayed at once.
        long delay = Math.min(elapsed, total - chargedNanos);
        polledAt = now;
        chargedNanos = total;
        stalled = engineStalled;
        voters.keySet().retainAll(members);
        List<Long> idle = new ArrayList<>();
        for (long member : members) {
            Voter voter = voters.computeIfAbsent(member, id -> new Voter());
            charge(member, voter, delay, elapsed);
            if (!voter.polling) {
                voter.polling = true;
                idle.add(member);
            }
        }
        updateShare();
        return idle;
    }

    private void charge(long member, Voter voter, long delay, long elapsed) {
        boolean lags = voter.lagNanos > intervalNanos;
        long charged = lags && !voter.ignored ? delay : 0;
        voter.allowanceNanos = Math.min(ALLOWANCE_NANOS, voter.allowanceNanos + elapsed / REFILL_DIVISOR) - charged;
        boolean responds = share > MIN_SHARE || !lags || voter.lagNanos < voter.trialPeakNanos * 9 / 10;
        voter.trialNanos = responds ? 0 : voter.trialNanos + charged;
        voter.trialPeakNanos = responds ? voter.lagNanos : Math.max(voter.trialPeakNanos, voter.lagNanos);
        if ((voter.allowanceNanos <= 0 || voter.trialNanos >= TRIAL_NANOS) && !voter.ignored) {
            voter.ignored = true;
            LOG.warn(
                    "a member stays behind, so bulk writes no longer wait for it member={} lagMillis={}",
                    Long.toHexString(member),
                    voter.lagNanos / 1_000_000);
        } else if (!lags && voter.allowanceNanos >= ALLOWANCE_NANOS / 2) {
            voter.ignored = false;
        }
    }

    /** @param lag null if the member is down */
    private synchronized void reported(long member, @Nullable Duration lag) {
        Voter voter = voters.get(member);
        if (voter != null) {
            voter.polling = false;
            voter.lagNanos = lag == null ? 0 : lag.toNanos();
            voter.reportedAt = cluster.nanoTime();
            updateShare();
        }
    }

    /** The share falls with the square of the lag, so that the lag settles at a few intervals. */
    private void updateShare() {
        long now = cluster.nanoTime();
        long lag = intervalNanos;
        for (Voter voter : voters.values()) {
            if (!voter.ignored && now - voter.reportedAt < STALE_INTERVALS * intervalNanos) {
                lag = Math.max(lag, voter.lagNanos);
            }
        }
        double ratio = (double) intervalNanos / lag;
        share = stalled ? MIN_SHARE : Math.max(MIN_SHARE, ratio * ratio);
    }
}
