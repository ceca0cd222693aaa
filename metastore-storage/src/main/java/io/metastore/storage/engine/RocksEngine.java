package io.metastore.storage.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;

/**
 * The RocksDB engine. RocksDB's WAL is disabled: the Raft log is the durable copy of unflushed
 * writes, and flushes are atomic across buckets.
 * <p>Every call enters the guard, because using RocksDB after close crashes the process.
 */
public final class RocksEngine implements KvEngine {
    /** For table metadata, the manifest and writes in flight. */
    private static final long FLUSH_MARGIN_BYTES = 2 << 20;

    private static final Duration HANDLE_RELEASE_TIMEOUT = Duration.ofSeconds(30);

    private final Path directory;
    private final EngineConfig config;
    private final NativeHandleGuard guard = new NativeHandleGuard();
    /** The open snapshots. */
    private final Set<RocksSnapshot> snapshots = ConcurrentHashMap.newKeySet();

    private final AtomicReference<@Nullable Consumer<EngineException>> corruptionListener = new AtomicReference<>();

    private volatile boolean abandoned;

    // Replaced while the guard excludes everyone else.
    private volatile RocksDatabase database;

    private RocksEngine(Path directory, EngineConfig config) {
        this.directory = directory;
        this.config = config;
        this.database = RocksDatabase.open(directory, config);
    }

    /**
     * Opens or creates the state in {@code directory}. Fails if it is corrupt or has a newer
     * format.
     */
    public static RocksEngine open(Path directory, EngineConfig config) {
        Replacement.finish(directory);
        RocksEngine engine = new RocksEngine(directory, config);
        try {
            FormatVersion.check(engine, directory.toString());
            return engine;
        } catch (RuntimeException refused) {
            engine.close();
            throw refused;
        }
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        guard.enter();
        try {
            RocksDatabase open = database;
            return open.db.get(open.family(bucket), open.reads, key);
        } catch (RocksDBException failure) {
            throw unread(failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public List<byte @Nullable []> getAll(Bucket bucket, List<byte[]> keys, boolean fillCache) {
        if (keys.size() < 2) {
            return KvEngine.super.getAll(bucket, keys, fillCache);
        }
        guard.enter();
        try {
            RocksDatabase open = database;
            // An uncached dictionary is several times the size of the value that needs it.
            boolean fills = fillCache || (bucket == Bucket.REV && open.compression.isLarge());
            if (!fills) {
                // Without fill_cache RocksDB does not cache index blocks either, and would read them for every batch.
                get(bucket, keys.get(0));
            }
            List<byte @Nullable []> values = open.db.multiGetAsList(
                    fills ? open.reads : open.uncachedReads,
                    Collections.nCopies(keys.size(), open.family(bucket)),
                    keys);
            for (int i = 0; i < keys.size(); i++) {
                if (values.get(i) == null) {
                    // The Java binding of MultiGet also returns null for a failed read. Get throws the error.
                    values.set(i, get(bucket, keys.get(i)));
                }
            }
            return values;
        } catch (RocksDBException failure) {
            throw unread(failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        return open(bucket, from, to, false, ReadOptions::new);
    }

    @Override
    public Cursor bulkCursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        try (Cursor cached = cursor(bucket, from, to)) {
            cached.next(); // Caches the index blocks, as in getAll.
        }
        return open(
                bucket,
                from,
                to,
                false,
                () -> new ReadOptions().setFillCache(false).setReadaheadSize(RocksSnapshot.READAHEAD_BYTES));
    }

    @Override
    public Cursor reverseCursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        return open(bucket, from, to, true, ReadOptions::new);
    }

    @Override
    public EngineSnapshot snapshot() {
        guard.enter();
        try {
            RocksSnapshot snapshot = new RocksSnapshot(this, database);
            snapshots.add(snapshot);
            return snapshot;
        } finally {
            guard.exit();
        }
    }

    @Override
    public EngineBatch newBatch() {
        return new RocksBatch();
    }

    @Override
    public void write(EngineBatch batch) {
        if (!(batch instanceof RocksBatch ours)) {
            throw new IllegalArgumentException("a batch of another engine");
        }
        guard.enter();
        try (WriteBatch nativeBatch = new WriteBatch(ours.serialized())) {
            RocksDatabase open = database;
            open.db.write(open.writes, nativeBatch);
            open.compression.written(ours.bytes());
            open.earlyFlush.written(ours.bytes());
            if (ours.longKeyBytes() > 0) {
                open.longKeys.written(ours.longKeyBytes());
            }
        } catch (RocksDBException failure) {
            throw failed("write", failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public BulkLoad load(Bucket bucket) {
        guard.enter();
        return new RocksBulkLoad(this, database, bucket, 2 * RocksFamilies.fileBytes(config));
    }

    @Override
    public boolean isWriteStalled() {
        if (!guard.tryEnter()) {
            return false;
        }
        try {
            return RocksStatistics.isWriteStalled(database.db);
        } catch (RocksDBException failure) {
            throw failed("reading statistics", failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public boolean isFull() {
        return database.longKeys.isFull();
    }

    @Override
    public void flush() {
        guard.enter();
        try {
            flushOpen();
        } catch (RocksDBException failure) {
            throw failed("flush", failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public void checkpoint(Path target) {
        beginCheckpoint(target).run();
    }

    @Override
    public Runnable beginCheckpoint(Path target) {
        guard.enter();
        try {
            // With the WAL disabled, a checkpoint contains only flushed data.
            flushOpen();
            RocksDatabase open = database;
            RocksCheckpoint checkpoint = new RocksCheckpoint(open.db);
            return () -> finishCheckpoint(open, checkpoint, target);
        } catch (RocksDBException failure) {
            throw failed("checkpoint to " + target, failure);
        } finally {
            guard.exit();
        }
    }

    private void finishCheckpoint(RocksDatabase source, RocksCheckpoint checkpoint, Path target) {
        guard.enter();
        try {
            if (source != database) {
                throw new EngineException("the state was replaced during the checkpoint to " + target);
            }
            checkpoint.writeTo(directory, target);
        } catch (RocksDBException | IOException failure) {
            throw failed("checkpoint to " + target, failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public long checkpointBytes() {
        guard.enter();
        try {
            return flushBytes();
        } catch (RocksDBException failure) {
            throw failed("size estimate", failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public boolean hasSpaceToFlush() {
        return checkpointBytes() <= directory.toFile().getUsableSpace();
    }

    private long flushBytes() throws RocksDBException {
        return database.db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables") + FLUSH_MARGIN_BYTES;
    }

    @Override
    public void restore(Path checkpoint) {
        cancelCompactions();
        Replacement replacement = Replacement.prepare(directory, checkpoint);
        if (!guard.exclude(HANDLE_RELEASE_TIMEOUT)) {
            throw new EngineException(
                    String.format(Locale.ROOT, "restore: %d readers of the state did not finish", guard.users()));
        }
        try {
            closeDatabase();
            replacement.swapIn();
            database = RocksDatabase.open(directory, config);
        } catch (RuntimeException | Error failure) {
            // Keep the guard exclusive for good: no database is left to use or to close.
            guard.close();
            throw failure;
        }
        guard.endExclusion();
        FormatVersion.check(this, checkpoint.toString());
    }

    @Override
    public void compact() {
        guard.enter();
        try {
            database.compact(directory.toFile()::getUsableSpace);
            database.longKeys.refresh();
        } catch (RocksDBException failure) {
            throw failed("compact", failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public Path directory() {
        return directory;
    }

    @Override
    public long bytesUsed() {
        return sizeOf(file -> true);
    }

    @Override
    public long compactionBytes() {
        // Every compaction moves the live values out of the oldest quarter of the blob files.
        Predicate<Path> blob = file -> file.toString().endsWith(".blob");
        return sizeOf(blob.negate()) + sizeOf(blob) / 4;
    }

    @Override
    public Map<EngineStatistic, Double> statistics() {
        if (!guard.tryEnter()) {
            return Map.of();
        }
        try {
            return RocksStatistics.read(database);
        } catch (RocksDBException failure) {
            throw failed("reading statistics", failure);
        } finally {
            guard.exit();
        }
    }

    private long sizeOf(Predicate<Path> counted) {
        guard.enter();
        try (var files = Files.list(directory)) {
            return files.filter(counted)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        } catch (IOException failure) {
            throw new EngineException("cannot list " + directory, failure);
        } finally {
            guard.exit();
        }
    }

    @Override
    public void close() {
        if (!guard.close()) {
            return;
        }
        if (guard.users() > 0) {
            // If the guard has no users, a restore may be closing the database right now.
            database.compactions.setCanceled(true);
        }
        if (!guard.awaitNoUsers(HANDLE_RELEASE_TIMEOUT)) {
            // Leaking is better than freeing memory that someone is reading.
            throw new EngineException(
                    String.format(Locale.ROOT, "close: %d readers of the state did not finish", guard.users()));
        }
        try {
            if (abandoned || flushBytes() > directory.toFile().getUsableSpace()) {
                database.db.setDBOptions(MutableDBOptions.builder()
                        .setAvoidFlushDuringShutdown(true)
                        .build());
            } else {
                flushOpen();
            }
        } catch (RocksDBException failure) {
            throw failed("flush", failure);
        } finally {
            closeDatabase();
        }
    }

    @Override
    public void abandon() {
        abandoned = true;
    }

    @Override
    public void onDamage(Consumer<EngineException> listener) {
        corruptionListener.set(listener);
    }

    NativeHandleGuard guard() {
        return guard;
    }

    void forget(RocksSnapshot snapshot) {
        snapshots.remove(snapshot);
    }

    /** Cancels manual compactions, which can far outlast the timeout for acquiring the guard. */
    private void cancelCompactions() {
        guard.enter();
        try {
            database.compactions.setCanceled(true);
        } finally {
            guard.exit();
        }
    }

    /** Call only while the guard has no users. */
    private void closeDatabase() {
        snapshots.forEach(RocksSnapshot::release);
        snapshots.clear();
        database.close();
    }

    private Cursor open(
            Bucket bucket,
            byte @Nullable [] from,
            byte @Nullable [] to,
            boolean reverse,
            Supplier<ReadOptions> options) {
        guard.enter();
        try {
            return new RocksCursor(this, database, bucket, from, to, reverse, options.get());
        } catch (RuntimeException | Error failure) {
            guard.exit();
            throw failure;
        }
    }

    private void flushOpen() throws RocksDBException {
        try (FlushOptions options = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
            RocksDatabase open = database;
            open.db.flush(options, open.families());
        }
    }

    EngineException failed(String operation, Exception failure) {
        return new EngineException(
                String.format(Locale.ROOT, "%s: %s failed: %s", directory, operation, failure.getMessage()), failure);
    }

    /** Returns the exception for a failed read. On corruption or a disk error, it first notifies the listener. */
    EngineException unread(RocksDBException failure) {
        EngineException thrown = failed("read", failure);
        if (isCorruption(failure)) {
            Consumer<EngineException> listener = corruptionListener.getAndSet(null);
            if (listener != null) {
                listener.accept(thrown);
            }
        }
        return thrown;
    }

    private static boolean isCorruption(RocksDBException failure) {
        Status status = failure.getStatus();
        return status != null
                && (status.getCode() == Status.Code.Corruption || status.getCode() == Status.Code.IOError);
    }
}
