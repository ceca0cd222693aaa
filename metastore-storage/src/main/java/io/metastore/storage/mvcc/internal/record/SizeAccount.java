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
    /** What an empty store counts as. */
    private static final long BASELINE_BYTES = 20 << 10;

    /** Stands behind an account that is exact: early releases left out the byte that a tombstone's key has more. */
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

    /** Apply thread: what the open batch will add. */
    public void addPending(long bytes) {
        long before = pending;
        pending = before + bytes;
    }

    /** Puts the account as it will be with what is pending. */
    public void writePending(EngineBatch batch) {
        long after = inUse + pending;
        write(batch, after, Math.max(allocated, after));
    }

    /** What was pending is written. */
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
