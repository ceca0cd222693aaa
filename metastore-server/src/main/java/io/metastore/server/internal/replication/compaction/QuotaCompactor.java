package io.metastore.server.internal.replication.compaction;

import io.metastore.storage.engine.EngineClosedException;
import io.metastore.storage.mvcc.RevisionGaps;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --auto-compaction-mode=quota}: keeps history until this member is nearly full, then compacts the oldest
 * part, frees the quota and disarms NOSPACE. Every member runs it, because quotas are local. It never erases
 * history that another member retains. Thread-safe.
 *
 * <p>All levels are fractions of the member's capacity.
 */
public final class QuotaCompactor {
    public static final Duration INTERVAL = Duration.ofMillis(200);

    private static final Logger LOG = LoggerFactory.getLogger(QuotaCompactor.class);
    private static final double TARGET_LEVEL = 0.5;
    private static final double START_LEVEL = 0.75;
    /** Below this level a pass keeps the newest eighth of the history, for open scans and lagging watches. */
    private static final double KEEP_RECENT_LEVEL = 0.8;

    private static final int HALVINGS_TO_RECENT = 3;
    private static final double THROTTLE_LEVEL = 0.85;
    private static final double DISARM_LEVEL = 0.95;
    private static final Duration MAX_WRITE_DELAY = Duration.ofSeconds(5);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(5);

    /** The member's state. Only the methods that throw {@link IOException} block. */
    public interface Store {
        /** The fraction of the capacity that is used after a write of this size. */
        double level(long writeBytes);

        boolean isDiskFull();

        /** Whether a NOSPACE alarm is active that {@link #disarm} would clear. */
        boolean hasAlarm();

        /** Whether compacted history still counts against the quota. */
        boolean isFragmented();

        /** The current revision, or a lower one if another member retains the history after that. */
        long compactableRevision();

        /** Updates {@link #compactableRevision}, because a member may have restarted with other settings. */
        void refreshRetention() throws IOException, InterruptedException;

        List<String> retainingMembers();

        long compactedRevision();

        RevisionGaps gaps();

        void compact(long revision) throws IOException, InterruptedException;

        void freeQuota() throws IOException, InterruptedException;

        void freeDisk() throws IOException, InterruptedException;

        void disarm() throws IOException, InterruptedException;
    }

    private record Pass(long startNanos, CompletableFuture<Void> admitsWrites) {}

    private final Store store;
    private final Executor executor;
    private final LongSupplier nanoTime;
    private final AtomicReference<@Nullable Pass> running = new AtomicReference<>();
    /**
     * The level that triggers a compaction. It rises with the live data, so that a store that is mostly live is not
     * compacted at every write.
     */
    private volatile double startLevel = START_LEVEL;

    private volatile long notBeforeNanos;
    private volatile List<String> reportedRetaining = List.of();

    public QuotaCompactor(Store store, Executor executor, LongSupplier nanoTime) {
        this.store = store;
        this.executor = executor;
        this.nanoTime = nanoTime;
        this.notBeforeNanos = nanoTime.getAsLong();
    }

    /** Call it every {@link #INTERVAL}, because replicated writes fill the store too. Does not block. */
    public void tick() {
        double level = store.level(0);
        if (level <= TARGET_LEVEL) {
            startLevel = START_LEVEL; // a client or another member has compacted
        }
        reportRetaining(level >= START_LEVEL || store.hasAlarm() ? store.retainingMembers() : List.of());
        Pass pass = startIfDue(level, 0);
        if (pass != null && nanoTime.getAsLong() - pass.startNanos() > MAX_WRITE_DELAY.toNanos()) {
            pass.admitsWrites().complete(null);
        }
    }

    private void reportRetaining(List<String> members) {
        if (!members.isEmpty() && !members.equals(reportedRetaining)) {
            LOG.warn(
                    "this member is nearly full, but others retain history or have not reported their settings: free space, or compact manually members={}",
                    members);
        }
        reportedRetaining = members;
    }

    /** Returns a future that a write must wait for, so that clients cannot outrun the compaction; usually null. */
    public @Nullable CompletableFuture<Void> throttle(long writeBytes) {
        double level = store.level(writeBytes);
        Pass pass = startIfDue(level, writeBytes);
        return pass != null && (level >= THROTTLE_LEVEL || store.hasAlarm()) ? pass.admitsWrites() : null;
    }

    private @Nullable Pass startIfDue(double level, long writeBytes) {
        Pass current = running.get();
        if (current != null || !isDue(level) || nanoTime.getAsLong() - notBeforeNanos < 0) {
            return current;
        }
        Pass pass = new Pass(nanoTime.getAsLong(), new CompletableFuture<>());
        current = running.compareAndExchange(null, pass);
        if (current != null) {
            return current;
        }
        try {
            executor.execute(() -> run(pass, writeBytes));
        } catch (RejectedExecutionException closing) {
            finish(pass);
        }
        return pass;
    }

    private boolean isDue(double level) {
        if (level < START_LEVEL) {
            return store.hasAlarm() && (canDisarm() || hasHistory());
        }
        return canDisarm() || store.isFragmented() || (hasHistory() && (level >= startLevel || store.hasAlarm()));
    }

    private boolean hasHistory() {
        return store.compactableRevision() > store.compactedRevision();
    }

    private boolean canDisarm() {
        return store.hasAlarm() && !store.isDiskFull() && store.level(0) < DISARM_LEVEL;
    }

    private void run(Pass pass, long writeBytes) {
        try {
            store.refreshRetention();
            store.freeQuota();
            if (store.isDiskFull()) {
                freeDisk();
            } else if (store.level(writeBytes) >= START_LEVEL && hasHistory()) {
                compactOldest(writeBytes);
            }
            startLevel = Math.clamp((1 + store.level(0)) / 2, START_LEVEL, 1);
            if (canDisarm()) {
                store.disarm();
                LOG.info("disarmed alarm NOSPACE usedPercent={}", usedPercent());
            }
        } catch (EngineClosedException | CancellationException closing) {
            pause();
        } catch (IOException | RuntimeException failure) {
            LOG.warn("cannot free space by compaction error={}", failure.toString());
            pause();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } finally {
            finish(pass);
        }
    }

    /** The size of a revision is unknown until it is erased, so each step halves the history and measures again. */
    private void compactOldest(long writeBytes) throws IOException, InterruptedException {
        long before = usedPercent();
        for (int step = 0; step < Long.SIZE && hasHistory(); step++) {
            if (store.level(writeBytes) <= (step < HALVINGS_TO_RECENT ? TARGET_LEVEL : KEEP_RECENT_LEVEL)) {
                break;
            }
            store.compact(store.gaps().middle(store.compactedRevision(), store.compactableRevision()));
            store.freeQuota();
        }
        LOG.info(
                "compacted history near the quota revision={} usedPercentBefore={} usedPercentAfter={}",
                store.compactedRevision(),
                before,
                usedPercent());
    }

    private void freeDisk() throws IOException, InterruptedException {
        if (hasHistory()) {
            store.compact(store.compactableRevision());
            LOG.warn("compacted history because the disk is nearly full revision={}", store.compactedRevision());
        }
        store.freeDisk();
        pause();
    }

    private void pause() {
        notBeforeNanos = nanoTime.getAsLong() + RETRY_PAUSE.toNanos();
    }

    private long usedPercent() {
        return Math.round(100 * store.level(0));
    }

    private void finish(Pass pass) {
        running.set(null);
        pass.admitsWrites().complete(null);
    }
}
