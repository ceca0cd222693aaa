package io.metastore.storage.engine;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/**
 * A RocksDB snapshot. It enters the engine's guard per read, so a restore or close waits for one
 * read instead of a whole backup. The engine then releases the snapshot.
 */
final class RocksSnapshot implements EngineSnapshot {
    /**
     * Snapshot scans are long, and one read of several blocks is cheaper than one per block.
     */
    static final int READAHEAD_BYTES = 128 << 10;

    private final RocksEngine engine;
    private final RocksDatabase database;
    private final Snapshot snapshot;
    private final AtomicBoolean released = new AtomicBoolean();
    /** Null until the history is read. */
    private volatile @Nullable Boolean historyFillsCache;

    /**
     * The caller holds the guard.
     */
    RocksSnapshot(RocksEngine engine, RocksDatabase database) {
        this.engine = engine;
        this.database = database;
        this.snapshot = database.db.getSnapshot();
        RocksDatabase.handleOpened();
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        engine.guard().enter();
        try (ReadOptions options = readOptions(bucket)) {
            return database.db.get(database.family(bucket), options, key);
        } catch (RocksDBException failure) {
            throw engine.unread(failure);
        } finally {
            engine.guard().exit();
        }
    }

    @Override
    public Cursor cursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to) {
        engine.guard().enter();
        try {
            return new RocksCursor(
                    engine,
                    database,
                    bucket,
                    from,
                    to,
                    false,
                    readOptions(bucket).setReadaheadSize(READAHEAD_BYTES));
        } catch (RuntimeException failure) {
            engine.guard().exit();
            throw failure;
        }
    }

    @Override
    public void close() {
        if (released.get()) {
            return;
        }
        try {
            engine.guard().enter();
        } catch (EngineClosedException closedAndReleased) {
            return;
        }
        try {
            release();
        } finally {
            engine.guard().exit();
        }
        engine.forget(this);
    }

    /**
     * The caller holds the guard, or the guard has no users.
     */
    void release() {
        if (released.compareAndSet(false, true)) {
            database.db.releaseSnapshot(snapshot);
            RocksDatabase.handleClosed();
        }
    }

    /**
     * A scan leaves the cache alone, except perhaps in the history. Blocks that are read once stay out of the cache's
     * high-priority pool, so they do not displace hot ones.
     */
    private ReadOptions readOptions(Bucket bucket) {
        if (released.get()) {
            throw new EngineException("the snapshot is closed, or the state was replaced");
        }
        boolean fillCache = bucket == Bucket.REV && historyFillsCache();
        return new ReadOptions().setSnapshot(snapshot).setFillCache(fillCache);
    }

    private boolean historyFillsCache() {
        Boolean fills = historyFillsCache;
        if (fills == null) {
            try {
                fills = database.compression.scanFillsCache();
            } catch (RocksDBException failure) {
                throw engine.unread(failure);
            }
            historyFillsCache = fills;
        }
        return fills;
    }
}
