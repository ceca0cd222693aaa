package io.metastore.storage.engine;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches new history files from LZ4 to Zstandard once they are large enough for disk space to matter more than CPU time.
 * A dictionary per file compresses across similar values, as a large block would, but a read still decompresses little more
 * than its own value. All levels use one algorithm, so that RocksDB can move a flushed file down without rewriting it.
 * With LZ4 in the upper levels, flushes and compactions of a growing history take 1.5 times the CPU. Thread-safe.
 *
 * <p>900 pods of 9.6 KB from kube-apiserver 1.34, in blocks of 8 KiB, shrink by a factor of 2.3 with LZ4, 2.8 with
 * Zstandard, and 4.8 with a dictionary. Blocks of 32 KiB without a dictionary reach 3.9.
 */
final class HistoryCompression {
    /** As much as the Raft log can hold between two snapshots. */
    static final long LARGE_BYTES = 256L << 20;

    /** Each file in use needs its dictionary in the cache, and a smaller engine has many small files. */
    private static final long MIN_ENGINE_BYTES_FOR_DICTIONARIES = 64L << 20;

    private static final int DICTIONARY_BYTES = 32 << 10;

    /** The start of a file, from which its dictionary is sampled. Training one would triple the time of a flush. */
    private static final int DICTIONARY_SOURCE_BYTES = 1 << 20;

    /**
     * Files shrink by about the compression ratio. A compaction takes time by uncompressed bytes, and rewrites a whole
     * file to erase a few of its records.
     */
    private static final int FILE_DIVISOR = 4;

    /** The size is checked this often while that many bytes are written. */
    private static final int CHECKS = 16;

    private static final Logger LOG = LoggerFactory.getLogger(HistoryCompression.class);

    private final RocksDB db;
    private final ColumnFamilyHandle history;
    private final long largeBytes;
    private final int dictionaryBytes;
    private final long fileBytes;
    private final long cacheBytes;
    private final AtomicLong bytesUntilCheck = new AtomicLong();
    private volatile boolean finished;

    HistoryCompression(RocksDB db, ColumnFamilyHandle history, EngineConfig config, long largeBytes) {
        this.dictionaryBytes = config.nativeBytes() < MIN_ENGINE_BYTES_FOR_DICTIONARIES ? 0 : DICTIONARY_BYTES;
        this.fileBytes = Math.max(RocksFamilies.MIN_FILE_BYTES, RocksFamilies.fileBytes(config) / FILE_DIVISOR);
        this.cacheBytes = config.nativeBytes() - config.blobCacheBytes() - config.writeBufferBytes();
        this.db = db;
        this.history = history;
        this.largeBytes = largeBytes;
    }

    /** Whether history files may have dictionaries. Known from the first write. */
    boolean isLarge() {
        return finished;
    }

    /**
     * Whether a scan of the history should cache its blocks. A scan that exceeds the cache only evicts its own blocks, which
     * costs a quarter of its time. But without the cache, RocksDB would read a file's dictionary again for every block.
     */
    boolean scanFillsCache() throws RocksDBException {
        if (isLarge()) {
            return true;
        }
        Collection<TableProperties> files = db.getPropertiesOfAllTables(history).values();
        return files.stream().anyMatch(file -> "ZSTD".equals(file.getCompressionName()))
                || files.stream().mapToLong(TableProperties::getRawValueSize).sum() <= cacheBytes;
    }

    /** The database must be open. */
    void written(long bytes) {
        if (finished || bytesUntilCheck.addAndGet(-bytes) > 0) {
            return;
        }
        bytesUntilCheck.set(largeBytes / CHECKS);
        try {
            if (db.getLongProperty(history, "rocksdb.live-sst-files-size") >= largeBytes) {
                db.setOptions(history, zstandard());
                finished = true;
            }
        } catch (RocksDBException failure) {
            LOG.warn("cannot switch the compression of history, retrying later: {}", failure.getMessage());
        } catch (ReflectiveOperationException failure) {
            finished = true;
            LOG.warn("this version of rocksdbjni cannot switch the compression of history", failure);
        }
    }

    private MutableColumnFamilyOptions zstandard() throws ReflectiveOperationException {
        return RocksFamilies.mutable(Map.of(
                "target_file_size_base",
                Long.toString(fileBytes),
                "compression",
                "kZSTD",
                "compression_opts",
                "{level=1;max_dict_bytes=" + dictionaryBytes + ";max_dict_buffer_bytes=" + DICTIONARY_SOURCE_BYTES
                        + "}"));
    }
}
