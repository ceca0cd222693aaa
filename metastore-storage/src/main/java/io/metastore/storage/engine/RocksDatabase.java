package io.metastore.storage.engine;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.HistogramType;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.Options;
import org.rocksdb.RateLimiter;
import org.rocksdb.RateLimiterMode;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TablePropertiesCollectorFactory;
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
    private static final long KIBIBYTE = 1 << 10;
    private static final long MEBIBYTE = 1 << 20;
    private static final long SMALL_ENGINE_BYTES = 128 * MEBIBYTE;
    private static final long MIN_SHARD_BYTES = 32 * MEBIBYTE;
    /** RocksDB's own bound. */
    private static final int MAX_SHARD_BITS = 6;
    /** The share of a memtable for its Bloom filter: ten bits per key with 64-byte records. Few are smaller. */
    private static final double BUFFER_FILTER_SHARE = 0.02;
    /** RocksDB compacts a file that has this many deletions in a window of twice as many records. */
    private static final long DENSE_DELETIONS = 8192;

    /** RocksDB's default: a compaction moves the live values out of the oldest quarter of the blob files. */
    private static final double BLOB_AGE_CUTOFF = 0.25;
    /** Blob files with a smaller share of dead values are not worth rewriting. */
    private static final double MIN_BLOB_GARBAGE = 0.05;

    private static final Logger LOG = LoggerFactory.getLogger(RocksDatabase.class);

    private final Deque<AbstractNativeReference> owned = new ArrayDeque<>();
    private final ColumnFamilyHandle[] families = new ColumnFamilyHandle[Bucket.maxId() + 1];
    final RocksDB db;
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
            LRUCache cache = own(new LRUCache(cacheBytes, shardBits(cacheBytes)));
            DBOptions options = own(databaseOptions(config, cache));
            tickers = config.countCacheLookups() ? addTickers(options) : null;
            long rate = config.compactionBytesPerSecond();
            compactionLimiter = rate > 0 ? limitCompactions(options, rate) : null;
            List<ColumnFamilyDescriptor> descriptors = descriptors(config, cache);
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
            reads = own(new ReadOptions());
            uncachedReads = own(new ReadOptions().setFillCache(false));
            writes = own(new WriteOptions().setDisableWAL(true));
            // Set the flag now: a compaction that starts without it cannot be canceled.
            compactions = own(new CompactRangeOptions().setCanceled(false));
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
    synchronized void compact(LongSupplier freeBytes) throws RocksDBException {
        try {
            pace(DiskPace.GENTLE);
            for (Bucket bucket : Bucket.values()) {
                db.compactRange(family(bucket), null, null, compactions);
                // RocksDB counts a blob as garbage only after a compaction has dropped its key.
                collectBlobs(family(bucket), freeBytes.getAsLong());
            }
        } finally {
            pace(DiskPace.FULL);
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
        BottommostLevelCompaction previousSetting = compactions.bottommostLevelCompaction();
        try {
            setBlobAgeCutoff(family, 1);
            compactions.setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
            db.compactRange(family, null, null, compactions);
        } finally {
            compactions.setBottommostLevelCompaction(previousSetting);
            setBlobAgeCutoff(family, BLOB_AGE_CUTOFF);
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

    private List<ColumnFamilyDescriptor> descriptors(EngineConfig config, LRUCache cache) {
        BloomFilter bloom = own(new BloomFilter(10, false));
        ColumnFamilyOptions plain = own(familyOptions(withInsertHints(), config, userKeyTable(cache, config)));
        BlockBasedTableConfig filtered =
                userKeyTable(cache, config).setFilterPolicy(bloom).setWholeKeyFiltering(true);
        // A put of a new key looks it up first. Bloom filters let that lookup skip memtables as well as files.
        ColumnFamilyOptions keys = own(familyOptions(withInsertHints(), config, filtered)
                .setMemtablePrefixBloomSizeRatio(BUFFER_FILTER_SHARE)
                .setMemtableWholeKeyFiltering(true));
        // A block that is half full ends before a record that does not fit, so a large value is read alone.
        BlockBasedTableConfig records = table(cache, 8 * KIBIBYTE).setBlockSizeDeviation(50);
        ColumnFamilyOptions history = own(familyOptions(withBlobCache(config.blobCacheBytes()), config, records));
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        descriptors.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, plain));
        for (int id = 1; id <= Bucket.maxId(); id++) {
            Bucket bucket = Bucket.ofId(id);
            ColumnFamilyOptions options =
                    switch (bucket) {
                        case KV -> keys;
                        case REV -> history;
                        case META, LEASE, LEASE_KEY, AUTH, MEMBER, ALARM, COUNT -> plain;
                    };
            byte[] name = bucket.name().toLowerCase(Locale.ROOT).getBytes(StandardCharsets.US_ASCII);
            descriptors.add(new ColumnFamilyDescriptor(name, options));
        }
        return descriptors;
    }

    /**
     * With long keys, the index of one file can outgrow a small cache, and RocksDB would read all of it for each lookup.
     * The partitions are large, because the top level holds a key for each.
     */
    private static BlockBasedTableConfig userKeyTable(LRUCache cache, EngineConfig config) {
        BlockBasedTableConfig table = table(cache, 4 * KIBIBYTE);
        return config.nativeBytes() >= SMALL_ENGINE_BYTES
                ? table
                : table.setIndexType(IndexType.kTwoLevelIndexSearch).setMetadataBlockSize(256 * KIBIBYTE);
    }

    private static BlockBasedTableConfig table(LRUCache cache, long blockBytes) {
        return new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setBlockSize(blockBytes)
                .setFormatVersion(6)
                .setCacheIndexAndFilterBlocks(true)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinL0FilterAndIndexBlocksInCache(true);
    }

    /**
     * Adds a blob cache. Without it, each get rereads, verifies and decompresses a large value. The Java binding
     * accepts this cache only as an option string, so it cannot share the block cache.
     */
    private static ColumnFamilyOptions withBlobCache(long bytes) {
        Properties text = new Properties();
        text.setProperty("blob_cache", "{capacity=" + bytes + ";num_shard_bits=" + shardBits(bytes) + "}");
        return textOptions(text);
    }

    /** Starts each memtable insert from the previous one's position, so that the keys of a range need no search each. */
    private static ColumnFamilyOptions withInsertHints() {
        Properties text = new Properties();
        text.setProperty("memtable_insert_with_hint_prefix_extractor", "rocksdb.CappedPrefix.1");
        return textOptions(text);
    }

    /** Parses options for which the Java binding has no setter, and adds those that all families share. */
    private static ColumnFamilyOptions textOptions(Properties text) {
        // By default, the blocks of deleted files stay cached until evicted, so an idle member never frees them.
        text.setProperty("uncache_aggressiveness", "10000");
        ColumnFamilyOptions options = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(text);
        if (options == null) {
            throw new EngineException("RocksDB rejects " + text);
        }
        return options;
    }

    /**
     * Triggers compaction of files with many deletions. Cursors must skip deleted records until their files are
     * compacted, which level sizes alone may never trigger. The Java binding has this setting only in {@link Options},
     * so this method returns a copy and closes {@code family}.
     */
    private static ColumnFamilyOptions droppingDeletions(ColumnFamilyOptions family) {
        try (family;
                DBOptions unused = new DBOptions();
                Options both = new Options(unused, family);
                var collector = TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                        2 * DENSE_DELETIONS, DENSE_DELETIONS, 0)) {
            both.setTablePropertiesCollectorFactory(List.of(collector));
            return new ColumnFamilyOptions(both);
        }
    }

    private static ColumnFamilyOptions familyOptions(
            ColumnFamilyOptions options, EngineConfig config, BlockBasedTableConfig table) {
        long memtableBytes = Math.max(MEBIBYTE / 4, Math.min(64 * MEBIBYTE, config.writeBufferBytes() / 3));
        // RocksDB's file and level sizes assume 64 MiB memtables. With small ones, it would rewrite a large file after
        // every few flushes, and stall writes.
        long fileBytes = Math.max(4 * MEBIBYTE, Math.min(64 * MEBIBYTE, memtableBytes * 9 / 4));
        return droppingDeletions(options)
                .setTableFormatConfig(table)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setForceConsistencyChecks(true)
                .setWriteBufferSize(memtableBytes)
                .setTargetFileSizeBase(fileBytes)
                .setMaxBytesForLevelBase(4 * fileBytes)
                .setMaxWriteBufferNumber(4)
                .setLevelCompactionDynamicLevelBytes(true)
                .setEnableBlobFiles(true)
                .setMinBlobSize(config.blobBytes())
                .setBlobCompressionType(CompressionType.LZ4_COMPRESSION)
                .setEnableBlobGarbageCollection(true);
    }
}
