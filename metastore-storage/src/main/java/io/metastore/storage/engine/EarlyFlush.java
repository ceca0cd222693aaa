package io.metastore.storage.engine;

import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes the memtables once they hold half as much as the files. Large memtables spare a large store compactions, but
 * would fill up however little data there is. Thread-safe.
 */
final class EarlyFlush {
    private static final long MIN_BYTES = 8L << 20;
    private static final long BYTES_PER_CHECK = 1L << 20;
    private static final Logger LOG = LoggerFactory.getLogger(EarlyFlush.class);

    private final RocksDatabase database;
    private final AtomicLong bytesUntilCheck = new AtomicLong(BYTES_PER_CHECK);

    EarlyFlush(RocksDatabase database) {
        this.database = database;
    }

    /** The database must be open. Does not wait for the flush. */
    void written(long bytes) {
        if (bytesUntilCheck.addAndGet(-bytes) > 0) {
            return;
        }
        bytesUntilCheck.set(BYTES_PER_CHECK);
        try {
            long buffered = total("rocksdb.cur-size-active-mem-table");
            // While the disk is slower than the writes, more memtables would only bring RocksDB's write stall closer.
            if (buffered >= MIN_BYTES
                    && total("rocksdb.num-immutable-mem-table") == 0
                    && 2 * buffered >= total("rocksdb.live-sst-files-size") + total("rocksdb.live-blob-file-size")) {
                try (FlushOptions options = new FlushOptions()) {
                    database.db.flush(options.setWaitForFlush(false).setAllowWriteStall(true), database.families());
                }
            }
        } catch (RocksDBException failure) {
            // The write has succeeded, and the next one reports a broken disk itself.
            LOG.warn("cannot flush the write buffers early: {}", failure.getMessage());
        }
    }

    private long total(String property) throws RocksDBException {
        return database.db.getAggregatedLongProperty(property);
    }
}
