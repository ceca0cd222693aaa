package io.metastore.server.backup.continuous;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.server.backup.store.BackupStorage;
import io.metastore.server.config.BackupConfig;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.SpaceGuard;
import io.metastore.server.memory.MemoryBudget;
import io.metastore.server.metrics.Metrics;
import io.metastore.server.replication.EntryListener;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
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
    private static final Logger LOG = LoggerFactory.getLogger(ContinuousBackup.class);
    private static final Duration MAX_TICK = Duration.ofSeconds(1);
    private static final Duration STALL = Duration.ofSeconds(30);
    /** Below {@link #STALL}, after which a snapshot is canceled. */
    private static final Duration S3_RETRY_TIME = Duration.ofSeconds(25);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final BackupConfig config;
    private final MemberDirectory directory;
    private final EntryBuffer buffer;
    private final SyncMonitor sync;
    private final IncrementLoop increments;
    private final SnapshotLoop snapshots;
    private final Thread incrementThread;
    private final Thread snapshotThread;
    private long warnedNanos = System.nanoTime();

    /** Starts the backup. Call it before the first entry is applied. */
    public static ContinuousBackup start(ServerConfig config, StateMachine state, long clusterId, ThreadFactory threads)
            throws IOException {

        BackupConfig backup = config.backup().orElseThrow();
        SpaceGuard disks = SpaceGuard.of(
                config.dataDir(), config.walDir().filter(Files::exists).orElse(config.dataDir()));
        BackupStorage storage = backup.s3().isPresent()
                ? BackupStorage.s3(backup.s3().get(), S3_RETRY_TIME)
                : BackupStorage.directory(backup.directory());
        MemberDirectory directory =
                new MemberDirectory(storage, config.name(), config.dataDir().resolve("member"), disks);
        long bufferBytes = MemoryBudget.of(config).proposalBytes();
        BooleanSupplier awaitsSeed = () -> state.standby().getSeeds() == 0
                && (config.standby().isPresent() || state.standby().getActive());
        return new ContinuousBackup(
                backup, directory, state, clusterId, bufferBytes, threads, InstantSource.system(), awaitsSeed);
    }

    ContinuousBackup(
            BackupConfig config,
            MemberDirectory directory,
            StateMachine state,
            long clusterId,
            long bufferBytes,
            ThreadFactory threads,
            InstantSource clock,
            BooleanSupplier awaitsSeed) {
        this.config = config;
        this.directory = directory;
        buffer = new EntryBuffer(state, clock, bufferBytes);
        sync = new SyncMonitor(clock);
        increments = new IncrementLoop(directory, buffer, sync, config.interval(), clusterId, clock, awaitsSeed);
        snapshots = new SnapshotLoop(config, directory, state, increments, clock);
        incrementThread = threads.newThread(increments);
        snapshotThread = threads.newThread(snapshots);
        incrementThread.start();
        snapshotThread.start();
    }

    public EntryListener listener() {
        return buffer;
    }

    public void bindTo(Metrics metrics) {
        metrics.gauge(
                "metastore_backup_age_seconds",
                "Age of the newest cluster state in this member's backup; counts from startup until the first snapshot.",
                () -> age().toMillis() / 1e3);
        metrics.counter(
                "metastore_backup_interruptions_total",
                "Times that this member's backup lost entries and had to start a new chain.",
                increments::interruptions);
    }

    Duration age() {
        return increments.age();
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
        snapshots.releaseIfStalled(STALL);
        if (age().compareTo(STALL.plus(config.interval())) > 0 && System.nanoTime() - warnedNanos > STALL.toNanos()) {
            warnedNanos = System.nanoTime();
            LOG.warn("backup is behind dir={} ageSeconds={}", directory.path(), age().toSeconds());
        }
    }

    /** Abandons threads that do not finish in time. Interrupting one in a hung write would block the caller too. */
    @Override
    public void close() {
        increments.stop();
        Uninterruptibles.joinUninterruptibly(incrementThread, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        snapshots.stop();
        Uninterruptibles.joinUninterruptibly(snapshotThread, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        if (incrementThread.isAlive() || snapshotThread.isAlive()) {
            LOG.warn("stopping before the backup is complete dir={}", directory.path());
        }
        snapshots.releaseIfStalled(Duration.ZERO);
        directory.close();
    }
}
