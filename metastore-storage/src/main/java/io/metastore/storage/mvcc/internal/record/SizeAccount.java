package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;

/**
 * Tracks the database size for quotas. {@code inUse} grows with writes and falls with compaction;
 * {@code allocated} is its peak since the last defragmentation, as with a file that keeps its free
 * pages.
 * <p>Changed under the store's write lock, except for {@code pending}, which is confined to the
 * apply thread. Read by any thread.
 */
public final class SizeAccount {
    /** The reported size of an empty store. */
    private static final long BASELINE_BYTES = 20 << 10;

    /** Stored after the sizes to mark them exact. Early releases did not count the extra byte in a tombstone's key. */
    private static final long EXACT = 1;

    private volatile long inUse;
    private volatile long allocated;
    private volatile long pending;

    public long allocated() {
        return BASELINE_BYTES + Math.max(allocated, inUse + pending);
    }

    public long inUse() {
        return BASELINE_BYTES + inUse + pending;
    }

    public void load(KvEngine engine, History history) {
        long[] stored = Meta.SIZE.read(engine, 0, 0, EXACT);
        inUse = stored[0];
        allocated = stored[1];
        pending = 0;
        if (stored.length < 3) {
            inUse = count(history);
            allocated = Math.max(allocated, inUse);
            EngineBatch batch = engine.newBatch();
            write(batch, inUse, allocated);
            engine.write(batch);
        }
    }

    private static long count(History history) {
        long bytes = 0;
        try (HistoryCursor cursor = history.walk(0, 0, Long.MAX_VALUE)) {
            while (cursor.next()) {
                bytes += cursor.record().cost();
            }
        }
        return bytes;
    }

    public static void write(EngineBatch batch, long inUse, long allocated) {
        Meta.SIZE.put(batch, inUse, allocated, EXACT);
    }

    /** Apply thread: counts bytes that the open batch adds. */
    public void addPending(long bytes) {
        long before = pending;
        pending = before + bytes;
    }

    /** Adds the sizes, including pending bytes, to the batch. */
    public void writePending(EngineBatch batch) {
        long after = inUse + pending;
        write(batch, after, Math.max(allocated, after));
    }

    /** Counts the pending bytes as written. Call it after the engine write. */
    public void publishPending() {
        long after = inUse + pending;
        allocated = Math.max(allocated, after);
        inUse = after;
        pending = 0;
    }

    public void writeReleased(EngineBatch batch, long bytes) {
        write(batch, inUse - bytes, allocated);
    }

    public void publishReleased(long bytes) {
        long before = inUse;
        inUse = before - bytes;
    }

    public void writeDefragmented(EngineBatch batch) {
        write(batch, inUse, inUse);
    }

    public void publishDefragmented() {
        allocated = inUse;
    }
}
