package io.metastore.storage.engine;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the memory that RocksDB keeps outside its cache for long keys: two copies of each file's first and last key. With
 * the usual sizes a file holds only a few such keys. So a family with many of them gets large files, and blocks in which
 * they can share their prefixes. Ordinary keys, and a few long ones among them, change nothing. Thread-safe.
 */
final class LongKeys {
    /** Shorter keys cost at most a thousandth of their files' size. */
    static final int MIN_BYTES = 1 << 10;

    private static final long MIN_LIMIT_BYTES = 24 << 20;
    private static final long FILE_BYTES = 64 << 20;
    private static final int COPIES_PER_FILE = 4;
    /** The files are measured this often while long keys of the limit's size are written. */
    private static final int CHECKS = 8;

    private static final List<Bucket> BUCKETS = List.of(Bucket.KV, Bucket.LEASE_KEY, Bucket.COUNT);
    private static final Logger LOG = LoggerFactory.getLogger(LongKeys.class);

    private final RocksDatabase database;
    /** The files are merged above this. */
    private final long limitBytes;

    private final long fullBytes;
    /** The key length for which a family's blocks are sized, if they are not the usual ones. */
    private final Map<Bucket, Long> adaptedTo = new EnumMap<>(Bucket.class);

    private long uncheckedBytes;
    private volatile boolean full;

    LongKeys(RocksDatabase database, EngineConfig config) {
        this.database = database;
        this.limitBytes = Math.max(MIN_LIMIT_BYTES, config.nativeBytes() / 2);
        this.fullBytes = limitBytes * 3 / 4;
    }

    /** Whether the files need too much memory even after they were merged. */
    boolean isFull() {
        return full;
    }

    /** Merges the files if they have become too many. That blocks the writer, which could otherwise outrun it. */
    synchronized void written(long longKeyBytes) {
        uncheckedBytes += longKeyBytes;
        if (uncheckedBytes < limitBytes / CHECKS) {
            return;
        }
        uncheckedBytes = 0;
        check(true);
    }

    /** Follows the files after an open or a compaction. */
    void refresh() {
        check(false);
    }

    /** A failure here must not fail a write that has succeeded. Reads and writes report a broken disk themselves. */
    private synchronized void check(boolean mayMerge) {
        try {
            // A defragmentation merges the files too, so the next check follows it.
            if (adapt() > limitBytes && mayMerge && tryMerge()) {
                long merged = adapt();
                if (merged > fullBytes && tryMerge()) {
                    merged = adapt(); // the first pass cuts its files where the old ones ended
                }
                full = merged > fullBytes;
                if (full) {
                    LOG.warn(
                            "long keys have filled their memory; delete some, compact and defragment bytes={} limit={}",
                            merged,
                            fullBytes);
                }
            }
        } catch (RocksDBException | ReflectiveOperationException failure) {
            LOG.warn("cannot bound the memory of long keys: {}", failure.toString());
        }
    }

    private boolean tryMerge() throws RocksDBException {
        for (Bucket bucket : adaptedTo.keySet()) {
            if (!database.tryMerge(bucket)) {
                return false;
            }
        }
        return true;
    }

    /** Adapts the families that need it, and returns the memory for the keys of all files. */
    private long adapt() throws RocksDBException, ReflectiveOperationException {
        long total = 0;
        for (Bucket bucket : BUCKETS) {
            total += adapt(bucket);
        }
        full &= total > fullBytes;
        return total;
    }

    /** It estimates from average lengths, because listing the files' first and last keys would copy them to the heap. */
    private long adapt(Bucket bucket) throws RocksDBException, ReflectiveOperationException {
        ColumnFamilyHandle family = database.family(bucket);
        long memory = 0;
        long longest = 0;
        long keyBytes = 0;
        for (TableProperties file : database.db.getPropertiesOfAllTables(family).values()) {
            long length = file.getRawKeySize() / Math.max(1, file.getNumEntries());
            if (length >= MIN_BYTES) {
                memory += COPIES_PER_FILE * length;
                longest = Math.max(longest, length);
                keyBytes += file.getRawKeySize();
            }
        }
        // The usual layout cuts a file after about a megabyte of keys that share a long prefix.
        long usualMemory = Math.max(memory, (keyBytes >> 20) * COPIES_PER_FILE * longest);
        if (usualMemory > limitBytes / 2 && longest > adaptedTo.getOrDefault(bucket, 0L) * 3 / 2) {
            long block = Math.max(8 << 10, 2 * longest);
            database.db.setOptions(
                    family,
                    RocksFamilies.mutable(
                            Map.of(
                                    "target_file_size_base", Long.toString(FILE_BYTES),
                                    "max_bytes_for_level_base", Long.toString(4 * FILE_BYTES),
                                    "max_compaction_bytes", Long.toString(25 * FILE_BYTES),
                                    "block_based_table_factory",
                                            "{block_size=" + block + ";metadata_block_size=" + block
                                                    + ";index_shortening=kShortenSeparatorsAndSuccessor"
                                                    + ";pin_l0_filter_and_index_blocks_in_cache=false;pin_top_level_index_and_filter=false}")));
            adaptedTo.put(bucket, longest);
            LOG.info("using larger files and blocks for long keys family={} keyBytes={}", bucket, longest);
        }
        return memory;
    }
}
