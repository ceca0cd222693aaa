package io.metastore.server.internal.features.backup.continuous.write;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.server.config.BackupConfig;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.features.backup.continuous.EntryBuffer;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.store.Activity;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.replication.EntryListener;
import io.metastore.server.internal.replication.LogReader;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member's continuous backup. Only its two threads access the backup directory, so nothing else can hang on it. */
public final class ContinuousBackup implements AutoCloseable {
    static final Duration FIRST_PAUSE = Duration.ofMillis(250);

    private static final Logger LOG = LoggerFactory.getLogger(ContinuousBackup.class);
    private static final Duration MAX_TICK = Duration.ofSeconds(1);
    private static final Duration WARN_AGE = Duration.ofSeconds(30);
    private static final Duration S3_RETRY_TIME = Duration.ofSeconds(25);
    private static final Duration CLOSE_IDLE = Duration.ofSeconds(2);
    /** Stays below a supervisor's grace period. The next start backs up the rest from the Raft log. */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

    private final BackupConfig config;
    private final MemberDirectory directory;
    private final EntryBuffer buffer;
    private final SyncMonitor sync;
    private final IncrementLoop increments;
    private final SnapshotLoop snapshots;
    private final Thread incrementThread;
    private final Thread snapshotThread;
    private long warnedNanos = System.nanoTime();

    /**
     * Starts the backup. Call it before the first entry is applied.
     *
     * @param awaitsCatchUp whether the member has never served, and is still catching up
     */
    public static ContinuousBackup start(
            ServerConfig config,
            StateMachine state,
            long clusterId,
            ThreadFactory threads,
            BooleanSupplier awaitsCatchUp)
            throws IOException {
        BackupConfig backup = config.backup().orElseThrow();
        SpaceGuard disks = SpaceGuard.of(
                config.dataDir(), config.walDir().filter(Files::exists).orElse(config.dataDir()));
        MemberDirectory directory = new MemberDirectory(
                openStorage(config),
                config.name(),
                initialId(config),
                config.dataDir().resolve("member"),
                disks);
        long bufferBytes = MemoryBudget.of(config).proposalBytes();
        BooleanSupplier awaitsSeed = () -> state.standby().getSeeds() == 0
                && (config.standby().isPresent() || state.standby().getActive());
        return new ContinuousBackup(
                backup,
                directory,
                state,
                clusterId,
                bufferBytes,
                threads,
                InstantSource.system(),
                awaitsCatchUp,
                awaitsSeed);
    }

    static BackupStorage openStorage(ServerConfig config) throws IOException {
        BackupConfig backup = config.backup().orElseThrow();
        return backup.s3().isPresent()
                ? BackupStorage.s3(backup.s3().get(), S3_RETRY_TIME)
                : BackupStorage.directory(backup.directory());
    }

    /** The ID that the flags would give this member in a new cluster. */
    static long initialId(ServerConfig config) {
        return ClusterIds.ofInitialMember(
                config.advertisePeerUrls().stream().map(URI::toString).toList(),
                config.initialCluster().token());
    }

    public ContinuousBackup(
            BackupConfig config,
            MemberDirectory directory,
            StateMachine state,
            long clusterId,
            long bufferBytes,
            ThreadFactory threads,
            InstantSource clock,
            BooleanSupplier awaitsCatchUp,
            BooleanSupplier awaitsSeed) {
        this.config = config;
        this.directory = directory;
        buffer = new EntryBuffer(state, clock, bufferBytes);
        sync = new SyncMonitor(clock);
        increments = new IncrementLoop(
                directory, buffer, sync, config.interval(), clusterId, clock, awaitsCatchUp, awaitsSeed);
        snapshots = new SnapshotLoop(config, directory, state, increments, clock);
        incrementThread = threads.newThread(increments.activity().track(increments));
        snapshotThread = threads.newThread(snapshots.activity().track(snapshots));
        incrementThread.start();
        snapshotThread.start();
    }

    public EntryListener listener() {
        return buffer;
    }

    /** Lets the backup proceed. Call it once Raft has started. */
    public void readLogFrom(LogReader entries) {
        increments.log().open(entries);
    }

    public void bindTo(Metrics metrics) {
        metrics.gauge(
                "metastore_backup_age_seconds",
                "Age of the newest restorable state that this member has backed up, also across restarts.",
                () -> age().toMillis() / 1e3);
        Upkeep upkeep = snapshots.upkeep();
        metrics.gauge(
                "metastore_backup_restorable",
                "1 if the storage lists a snapshot of this member and all increments after it.",
                () -> upkeep.isRestorable() ? 1 : 0);
        metrics.gauge(
                "metastore_backup_gaps",
                "Ranges of revisions that this member's backup lacks and no peer in the same directory has.",
                upkeep::gaps);
        metrics.gauge(
                "metastore_backup_snapshot_failing",
                "1 if the last attempt to back up a snapshot failed or stalled.",
                () -> snapshots.isFailing() ? 1 : 0);
        metrics.gauge(
                "metastore_backup_prune_failing",
                "1 if the last attempt to delete old backup files failed.",
                () -> upkeep.isPruneFailing() ? 1 : 0);
        metrics.counter(
                "metastore_backup_interruptions_total",
                "Times that this member's backup could not continue its chain and started a new one.",
                increments::interruptions);
    }

    public Duration age() {
        return directory.age().get();
    }

    public Duration tickInterval() {
        return config.interval().compareTo(MAX_TICK) < 0 ? config.interval() : MAX_TICK;
    }

    /**
     * Runs the periodic checks without blocking.
     *
     * @param catchUp completes when this member has applied all entries committed so far
     */
    public void tick(Supplier<CompletableFuture<Void>> catchUp) {
        sync.tick(catchUp);
        snapshots.releaseIfStalled();
        if (age().compareTo(WARN_AGE.plus(config.interval())) > 0
                && System.nanoTime() - warnedNanos > WARN_AGE.toNanos()) {
            warnedNanos = System.nanoTime();
            LOG.warn("backup is behind dir={} ageSeconds={}", directory.path(), age().toSeconds());
        }
    }

    /** Abandons threads that do not finish in time. Interrupting one in a hung write would block the caller too. */
    @Override
    public void close() {
        long deadline = System.nanoTime() + CLOSE_LIMIT.toNanos();
        increments.stop();
        awaitExit(incrementThread, increments.activity(), deadline);
        snapshots.stop();
        OpenChain chain = increments.chain();
        // Only the first snapshot of a chain is worth waiting for.
        boolean needed = chain != null && chain.resumedAfter() == null && !chain.isRestorable();
        awaitExit(snapshotThread, snapshots.activity(), needed ? deadline : System.nanoTime() + MAX_TICK.toNanos());
        if (incrementThread.isAlive() || snapshotThread.isAlive()) {
            LOG.warn("stopping before the backup is complete dir={}", directory.path());
        }
        snapshots.release();
        directory.close();
    }

    private static void awaitExit(Thread thread, Activity activity, long deadlineNanos) {
        activity.reset();
        do {
            Uninterruptibles.joinUninterruptibly(thread, 100, TimeUnit.MILLISECONDS);
        } while (thread.isAlive() && !activity.isIdleFor(CLOSE_IDLE) && deadlineNanos - System.nanoTime() > 0);
    }

    static Backoff newBackoff() {
        return new Backoff(FIRST_PAUSE, Duration.ofMinutes(1));
    }
}
