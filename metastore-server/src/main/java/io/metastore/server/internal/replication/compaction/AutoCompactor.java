package io.metastore.server.internal.replication.compaction;

import io.metastore.server.config.AutoCompaction;
import io.metastore.storage.mvcc.RevisionGaps;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when history is old enough to be compacted, and proposes the compaction (etcd:
 * server/etcdserver/api/v3compactor).
 * <p>Confined to the maintenance thread, which calls {@link #tick} every {@link #interval()}.
 */
public final class AutoCompactor {
    private static final Logger LOG = LoggerFactory.getLogger(AutoCompactor.class);
    private static final Duration MAX_INTERVAL = Duration.ofHours(1);
    private static final Duration REVISION_INTERVAL = Duration.ofMinutes(5);
    private static final int RETRIES_PER_INTERVAL = 10;

    private final AutoCompaction policy;
    private final LongSupplier currentRevision;
    private final Supplier<RevisionGaps> gaps;
    private final BooleanSupplier isLeader;
    private final LongFunction<CompletableFuture<Boolean>> compact;

    // Owned by the maintenance thread.
    private final Deque<Long> window = new ArrayDeque<>();
    private int ticksSinceCompaction;
    private volatile boolean due;
    private volatile long compactedTo;
    private volatile long expiredRevision;

    /**
     * @param compact compacts to a revision; completes with true when done or already compacted, with false to be retried
     */
    public AutoCompactor(
            AutoCompaction policy,
            LongSupplier currentRevision,
            Supplier<RevisionGaps> gaps,
            BooleanSupplier isLeader,
            LongFunction<CompletableFuture<Boolean>> compact) {
        this.policy = policy;
        this.currentRevision = currentRevision;
        this.gaps = gaps;
        this.isLeader = isLeader;
        this.compact = compact;
    }

    /**
     * The tick interval; zero if auto-compaction is disabled.
     */
    public Duration interval() {
        if (policy instanceof AutoCompaction.Periodic periodic) {
            return compactionInterval(periodic).dividedBy(RETRIES_PER_INTERVAL);
        }
        return policy instanceof AutoCompaction.Revisions ? REVISION_INTERVAL : Duration.ZERO;
    }

    private static Duration compactionInterval(AutoCompaction.Periodic periodic) {
        return periodic.retention().compareTo(MAX_INTERVAL) < 0 ? periodic.retention() : MAX_INTERVAL;
    }

    /** The highest revision that the policy allows another member to compact to. Any thread. */
    public long limit() {
        if (policy instanceof AutoCompaction.Revisions revisions) {
            return Math.max(0, gaps.get().minus(currentRevision.getAsLong(), revisions.retention()));
        }
        return policy instanceof AutoCompaction.NearQuota ? Long.MAX_VALUE : expiredRevision;
    }

    public void tick() {
        if (policy instanceof AutoCompaction.Periodic periodic) {
            tickPeriodic(periodic);
        } else if (policy instanceof AutoCompaction.Revisions revisions) {
            long target = gaps.get().minus(currentRevision.getAsLong(), revisions.retention());
            if (isLeader.getAsBoolean() && target > 0 && target != compactedTo) {
                request(target, "revision");
            }
        }
    }

    private void tickPeriodic(AutoCompaction.Periodic periodic) {
        long ticksPerPeriod = Math.max(1, periodic.retention().dividedBy(interval()));
        window.addLast(currentRevision.getAsLong());
        if (window.size() > ticksPerPeriod + 1) {
            window.removeFirst();
        }
        if (window.size() <= ticksPerPeriod) {
            return; // not a whole period yet
        }
        ticksSinceCompaction++;
        if (compactedTo == 0 || ticksSinceCompaction >= RETRIES_PER_INTERVAL) {
            due = true;
        }
        long target = window.getFirst();
        expiredRevision = target;
        if (due && isLeader.getAsBoolean() && target != compactedTo) {
            due = false;
            ticksSinceCompaction = 0;
            request(target, "periodic");
        }
    }

    private void request(long target, String mode) {
        LOG.info("starting auto {} compaction revision={}", mode, target);
        var _ = compact.apply(target).whenComplete((done, failure) -> {
            if (failure == null && done) {
                compactedTo = target;
                LOG.info("completed auto {} compaction revision={}", mode, target);
            } else {
                due = true; // the next tick tries again
                LOG.warn("failed auto {} compaction revision={}", mode, target, failure);
            }
        });
    }
}
