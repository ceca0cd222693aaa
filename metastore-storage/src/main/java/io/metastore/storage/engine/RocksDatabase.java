package io.metastore.storage.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.DBOptions;
import org.rocksdb.HistogramType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.RateLimiter;
import org.rocksdb.RateLimiterMode;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open RocksDB and its native objects, which are freed in reverse order. The owner must prevent
 * use after {@link #close}.
 */
final class RocksDatabase implements AutoCloseable {
    private static final AtomicInteger LIVE_HANDLES = new AtomicInteger();
    private static final long MEBIBYTE = 1 << 20;
    private static final long MIN_SHARD_BYTES = 32 * MEBIBYTE;
    /** RocksDB's own bound. */
    private static final int MAX_SHARD_BITS = 6;

    /** RocksDB's default: a compaction moves the live values out of the oldest quarter of the blob files. */
    private static final double BLOB_AGE_CUTOFF = 0.25;
    /** Blob files with a smaller share of dead values are not worth rewriting. */
    private static final double MIN_BLOB_GARBAGE = 0.05;

    private static final Logger LOG = LoggerFactory.getLogger(RocksDatabase.class);

    private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();
    private final Lock rewriting = new ReentrantLock();
    private final ColumnFamilyHandle[] families = new ColumnFamilyHandle[Bucket.maxId() + 1];
    private final Path directory;
    final RocksDB db;
    final HistoryCompression compression;
    final LongKeys longKeys;
    final EarlyFlush earlyFlush = new EarlyFlush(this);
    final ReadOptions reads;
    final ReadOptions uncachedReads;
    final WriteOptions writes;
    /** The options of manual compactions, used to cancel them before the database closes. */
    final CompactRangeOptions compactions;

    final @Nullable Statistics tickers;
    final @Nullable RateLimiter compactionLimiter;

    private RocksDatabase(Path directory, EngineConfig config) throws RocksDBException {
        try {
            long cacheBytes = config.nativeBytes() - config.blobCacheBytes();
            // Indexes, dictionaries and blocks that were read twice get up to half of what the memtables leave.
            double highPriority = (cacheBytes - config.writeBufferBytes()) / 2.0 / cacheBytes;
            LRUCache cache = own(new LRUCache(cacheBytes, shardBits(cacheBytes), false, highPriority));
            DBOptions options = own(databaseOptions(config, cache));
            tickers = config.countCacheLookups() ? addTickers(options) : null;
            long rate = config.compactionBytesPerSecond();
            compactionLimiter = rate > 0 ? limitCompactions(options, rate) : null;
            List<ColumnFamilyDescriptor> descriptors = new RocksFamilies(config, cache, this::own).descriptors();
            List<ColumnFamilyHandle> handles = new ArrayList<>();
            db = own(RocksDB.open(options, NativePath.of(directory), descriptors, handles));
            handles.forEach(this::own);
            for (int id = 0; id < families.length; id++) {
                // Batches name column families by number: RocksDB's default one, which stays empty, then our buckets.
                families[id] = handles.get(id);
                if (families[id].getID() != id) {
                    throw new EngineException(String.format(
                            Locale.ROOT,
                            "%s: found column family %d, expected %d",
                            directory,
                            families[id].getID(),
                            id));
                }
            }
            compression = new HistoryCompression(db, families[Bucket.REV.id()], config, HistoryCompression.LARGE_BYTES);
            reads = own(new ReadOptions());
            uncachedReads = own(new ReadOptions().setFillCache(false));
            writes = own(new WriteOptions().setDisableWAL(true));
            // Set the flag now: a compaction that starts without it cannot be canceled.
            compactions = own(new CompactRangeOptions().setCanceled(false));
            this.directory = directory;
            longKeys = new LongKeys(this, config);
            longKeys.refresh();
        } catch (RocksDBException | RuntimeException | Error failure) {
            close();
            throw failure;
        }
    }

    static RocksDatabase open(Path directory, EngineConfig config) {
        RocksDB.loadLibrary();
        try {
            Files.createDirectories(directory);
            ManifestCheck.run(directory);
            return new RocksDatabase(directory, config);
        } catch (RocksDBException | IOException failure) {
            throw new EngineException(
                    String.format(Locale.ROOT, "cannot open the state in %s: %s", directory, failure.getMessage()),
                    failure);
        }
    }

    /** The number of unfreed native objects in the process. Tests expect 0 after the last close. */
    static int liveHandles() {
        return LIVE_HANDLES.get();
    }

    static void handleOpened() {
        LIVE_HANDLES.incrementAndGet();
    }

    static void handleClosed() {
        LIVE_HANDLES.decrementAndGet();
    }

    ColumnFamilyHandle family(Bucket bucket) {
        return families[bucket.id()];
    }

    List<ColumnFamilyHandle> families() {
        return List.of(families);
    }

    /**
     * Drops deleted records and dead blobs, at a gentle I/O pace.
     *
     * @param freeBytes the free disk space
     */
    void compact(LongSupplier freeBytes) throws RocksDBException {
        rewriting.lock();
        try {
            pace(DiskPace.GENTLE);
            for (Bucket bucket : Bucket.values()) {
                db.compactRange(family(bucket), null, null, compactions);
                if (db.getLongProperty("rocksdb.num-snapshots") == 0 && hasDeletions(family(bucket))) {
                    rewrite(family(bucket));
                }
                // RocksDB counts a blob as garbage only after a compaction has dropped its key.
                collectBlobs(family(bucket), freeBytes.getAsLong());
            }
        } finally {
            try {
                pace(DiskPace.FULL);
            } finally {
                rewriting.unlock();
            }
        }
    }

    /**
     * Rewrites a family into as few files as possible, unless that could fill the disk.
     *
     * @return false if {@link #compact} is running, for which the writer must not wait
     */
    boolean tryMerge(Bucket bucket) throws RocksDBException {
        if (!rewriting.tryLock()) {
            return false;
        }
        try {
            if (2 * db.getLongProperty(family(bucket), "rocksdb.live-sst-files-size")
                    < directory.toFile().getUsableSpace()) {
                rewrite(family(bucket));
            }
            return true;
        } finally {
            rewriting.unlock();
        }
    }

    /** Copies the live values to new blob files, because a single live value keeps its whole file. */
    private void collectBlobs(ColumnFamilyHandle family, long freeBytes) throws RocksDBException {
        long total = db.getLongProperty(family, "rocksdb.live-blob-file-size");
        long garbage = db.getLongProperty(family, "rocksdb.live-blob-file-garbage-size");
        if (garbage <= total * MIN_BLOB_GARBAGE) {
            return;
        }
        // A compaction that fills the disk stops the database, so leave a margin for concurrent writes.
        long needed = (total - garbage + db.getLongProperty(family, "rocksdb.live-sst-files-size")) * 5 / 4;
        if (needed > freeBytes) {
            LOG.warn("not enough disk space to rewrite blob files neededBytes={} freeBytes={}", needed, freeBytes);
            return;
        }
        try {
            setBlobAgeCutoff(family, 1);
            rewrite(family);
        } finally {
            setBlobAgeCutoff(family, BLOB_AGE_CUTOFF);
        }
    }

    /** A compaction beside a snapshot leaves deleted records in the bottom level, where nothing else would drop them. */
    private boolean hasDeletions(ColumnFamilyHandle family) throws RocksDBException {
        int bottom = db.numberLevels(family) - 1;
        Map<String, String> properties =
                db.getMapProperty(family, "rocksdb.aggregated-table-properties-at-level" + bottom);
        return Long.parseLong(properties.getOrDefault("num_deletions", "0")) > 0;
    }

    private void rewrite(ColumnFamilyHandle family) throws RocksDBException {
        BottommostLevelCompaction previousSetting = compactions.bottommostLevelCompaction();
        try {
            compactions.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
            db.compactRange(family, null, null, compactions);
        } finally {
            compactions.setBottommostLevelCompaction(previousSetting);
        }
    }

    /** The Java binding cannot set this for a single compaction. */
    private void setBlobAgeCutoff(ColumnFamilyHandle family, double cutoff) throws RocksDBException {
        db.setOptions(
                family,
                MutableColumnFamilyOptions.builder()
                        .setBlobGarbageCollectionAgeCutoff(cutoff)
                        .build());
    }

    private void pace(DiskPace pace) throws RocksDBException {
        db.setDBOptions(pace.applyTo(MutableDBOptions.builder()).build());
    }

    @Override
    public void close() {
        while (!owned.isEmpty()) {
            owned.pop().close();
            handleClosed();
        }
    }

    private <T extends AbstractNativeReference> T own(T handle) {
        owned.push(handle);
        handleOpened();
        return handle;
    }

    /**
     * Returns log2 of the number of cache shards. Memtables reserve cache space in chunks that land on random shards.
     * In a small shard they can crowd out a table's filter, which RocksDB then rereads and verifies on every lookup.
     */
    static int shardBits(long cacheBytes) {
        int bits = 0;
        while (bits < MAX_SHARD_BITS && cacheBytes >> (bits + 1) >= MIN_SHARD_BYTES) {
            bits++;
        }
        return bits;
    }

    private DBOptions databaseOptions(EngineConfig config, LRUCache cache) {
        // The buffers are charged to the cache, so that together they stay within one budget.
        WriteBufferManager buffers = own(new WriteBufferManager(config.writeBufferBytes(), cache, false));
        return DiskPace.FULL
                .applyTo(new DBOptions())
                .setCreateIfMissing(true)
                .setCreateMissingColumnFamilies(true)
                .setAtomicFlush(true)
                .setParanoidChecks(true)
                .setMaxOpenFiles(OpenFileLimit.forThisProcess())
                // Each shard rounds its share of the limit up, and the default is 64 shards.
                .setTableCacheNumshardbits(2)
                .setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords)
                .setWriteBufferManager(buffers)
                .setMaxBackgroundJobs(config.backgroundJobs())
                // Random-access advice disables OS readahead, so a scan of files outside the page cache would block on
                // every read.
                .setAdviseRandomOnOpen(false)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(2)
                .setMaxLogFileSize(4 * MEBIBYTE)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
    }

    private Statistics addTickers(DBOptions options) {
        // Excludes all histograms, because they read the clock in every operation.
        Statistics statistics = own(new Statistics(EnumSet.allOf(HistogramType.class)));
        options.setStatistics(statistics);
        return statistics;
    }

    /** Limits the reads of compactions. A limit on writes would also slow flushes, for which the apply thread can wait. */
    private RateLimiter limitCompactions(DBOptions options, long bytesPerSecond) {
        RateLimiter limiter = own(new RateLimiter(
                bytesPerSecond,
                RateLimiter.DEFAULT_REFILL_PERIOD_MICROS,
                RateLimiter.DEFAULT_FAIRNESS,
                RateLimiterMode.READS_ONLY));
        options.setRateLimiter(limiter);
        return limiter;
    }
}
