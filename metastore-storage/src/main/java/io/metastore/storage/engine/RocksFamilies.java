package io.metastore.storage.engine;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.function.Consumer;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.TablePropertiesCollectorFactory;

/** Builds the options of RocksDB's column families. Files are self-describing, so any release reads what these write. */
final class RocksFamilies {
    private static final long KIBIBYTE = 1 << 10;
    private static final long MEBIBYTE = 1 << 20;

    static final long MIN_FILE_BYTES = 4 * MEBIBYTE;

    /** The files in level 0 at which RocksDB slows writes. This is its default. */
    static final int SLOWDOWN_FILES = 20;

    /** The share of a memtable for its Bloom filter: ten bits per key with 64-byte records. Few are smaller. */
    private static final double BUFFER_FILTER_SHARE = 0.02;
    /** RocksDB compacts a file that has this many deletions in a window of twice as many records. */
    private static final long DENSE_DELETIONS = 8192;

    private final EngineConfig config;
    private final LRUCache cache;
    private final Consumer<AbstractNativeReference> owner;

    /** @param owner receives each native object, to close it after the database */
    RocksFamilies(EngineConfig config, LRUCache cache, Consumer<AbstractNativeReference> owner) {
        this.config = config;
        this.cache = cache;
        this.owner = owner;
    }

    private <T extends AbstractNativeReference> T own(T handle) {
        owner.accept(handle);
        return handle;
    }

    List<ColumnFamilyDescriptor> descriptors() {
        BloomFilter bloom = own(new BloomFilter(10, false));
        ColumnFamilyOptions plain = own(familyOptions(withInsertHints(), table(4 * KIBIBYTE)));
        BlockBasedTableConfig filtered = table(4 * KIBIBYTE)
                .setFilterPolicy(bloom)
                .setPartitionFilters(true)
                .setWholeKeyFiltering(true);
        // A put of a new key looks it up first. Bloom filters let that lookup skip memtables as well as files.
        ColumnFamilyOptions keys = own(familyOptions(withInsertHints(), filtered)
                .setMemtablePrefixBloomSizeRatio(BUFFER_FILTER_SHARE)
                .setMemtableWholeKeyFiltering(true));
        // A block that is half full ends before a record that does not fit, so a large value is read alone.
        BlockBasedTableConfig records = table(8 * KIBIBYTE).setBlockSizeDeviation(50);
        ColumnFamilyOptions history = own(familyOptions(withBlobCache(config.blobCacheBytes()), records));
        List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
        descriptors.add(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, plain));
        for (int id = 1; id <= Bucket.maxId(); id++) {
            Bucket bucket = Bucket.ofId(id);
            ColumnFamilyOptions options = switch (bucket) {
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
     * Indexes and filters are partitioned, because those of a large store exceed the cache, and a miss would read a whole
     * one. Prefix compression keeps the pinned top level small with long keys.
     */
    private BlockBasedTableConfig table(long blockBytes) {
        return new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setBlockSize(blockBytes)
                .setFormatVersion(6)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setMetadataBlockSize(8 * KIBIBYTE)
                .setIndexBlockRestartInterval(16)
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
        text.setProperty(
                "blob_cache", "{capacity=" + bytes + ";num_shard_bits=" + RocksDatabase.shardBits(bytes) + "}");
        return textOptions(text);
    }

    /** Starts each memtable insert from the previous one's position, so that the keys of a range need no search each. */
    private static ColumnFamilyOptions withInsertHints() {
        Properties text = new Properties();
        text.setProperty("memtable_insert_with_hint_prefix_extractor", "rocksdb.CappedPrefix.1");
        // A compaction holds the index of its output in memory. By default only compressed data counts toward a file's
        // size, so long keys that compress well make that index a hundred times the size of the file.
        // An application that embeds a member may bring RocksDB 10.1, which rejects the option.
        if (RocksDB.rocksdbVersion().getMajor() >= 11) {
            text.setProperty("target_file_size_is_upper_bound", "true");
        }
        return textOptions(text);
    }

    /** Parses options for which the Java binding has no setter, and adds those that all families share. */
    private static ColumnFamilyOptions textOptions(Properties text) {
        // By default, the blocks of deleted files stay cached until evicted, so an idle member never frees them.
        text.setProperty("uncache_aggressiveness", "10000");
        // By default, releasing a snapshot rewrites every bottom file that was moved there: most of the history.
        text.setProperty("bottommost_file_compaction_delay", Integer.toUnsignedString(-1));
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

    /** The binding's builder lacks some options, and writes compression types in a form that RocksDB rejects. */
    static MutableColumnFamilyOptions mutable(Map<String, String> options) throws ReflectiveOperationException {
        var constructor = MutableColumnFamilyOptions.class.getDeclaredConstructor(String[].class, String[].class);
        constructor.setAccessible(true);
        return constructor.newInstance(
                options.keySet().toArray(String[]::new), options.values().toArray(String[]::new));
    }

    private static long memtableBytes(EngineConfig config) {
        return Math.clamp(config.writeBufferBytes() / 3, MEBIBYTE / 4, 64 * MEBIBYTE);
    }

    /**
     * RocksDB's file and level sizes assume 64 MiB memtables. With small ones, it would rewrite a large file after every
     * few flushes, and stall writes.
     */
    static long fileBytes(EngineConfig config) {
        return Math.clamp(memtableBytes(config) * 9 / 4, MIN_FILE_BYTES, 64 * MEBIBYTE);
    }

    private ColumnFamilyOptions familyOptions(ColumnFamilyOptions options, BlockBasedTableConfig table) {
        long fileBytes = fileBytes(config);
        return droppingDeletions(options)
                .setTableFormatConfig(table)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setForceConsistencyChecks(true)
                .setWriteBufferSize(memtableBytes(config))
                .setLevel0SlowdownWritesTrigger(SLOWDOWN_FILES)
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
