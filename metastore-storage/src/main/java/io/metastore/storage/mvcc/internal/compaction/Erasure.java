package io.metastore.storage.mvcc.internal.compaction;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import java.util.ArrayList;
import java.util.List;

/**
 * The physical phase of one compaction: scans history from the last compact revision to the new one
 * and removes each superseded put, and each tombstone below the new compact revision with its entry
 * in {@code kv}. A tombstone at that revision stays until the next compaction. Owned by the
 * compaction thread.
 * <p>Progress is stored with every slice, so that after a crash nothing is counted as released
 * twice.
 *
 * <pre>{@code
 * history        put a@2   put b@3   put a@4   delete a@6
 * compact to 5   erased    kept      kept      kept         a read at 5 needs b@3 and a@4
 * compact to 6             kept      erased    kept         a watch from 6 needs the tombstone
 * compact to 7             kept                erased
 * }</pre>
 */
public final class Erasure {
    /** A compaction from one compact revision (-1: none) to the next. */
    public record Job(long from, long to, boolean hashed) {}

    private final StoreState store;
    private final Job job;
    private final EngineBatch batch;
    private final int epoch;
    private boolean started;
    private long nextMain;
    private long nextSub;
    private long erased;

    // State of the current slice.
    private final List<Key> deadKeys = new ArrayList<>();
    private final List<RecordHeader> tombstones = new ArrayList<>();
    private final List<Integer> stamps = new ArrayList<>();
    private long released;

    public Erasure(StoreState store, Job job) {
        this.store = store;
        this.job = job;
        this.batch = store.engine().newBatch();
        epoch = store.settledEpoch();
        long[] position = Meta.ERASING.read(store.engine(), Math.max(0, job.from()), 0);
        nextMain = position[0];
        nextSub = position[1];
    }

    /** Erases one slice. Returns true when the job is complete. */
    public boolean slice() {
        batch.clear();
        deadKeys.clear();
        tombstones.clear();
        stamps.clear();
        released = 0;
        boolean isDone = collect();
        store.writeLock().lock();
        try {
            if (store.epoch() != epoch) {
                return true; // a snapshot restore made the job obsolete
            }
            if (!started) {
                // Persist the key counts, so that recovery does not need the history about to be erased.
                store.counts().storeAll(batch, store.currentRevision());
                store.counts().beginMerging();
                started = true;
            }
            store.counts().mergeSome(store.config().compactionBatch(), job.to());
            eraseDeadKeys();
            if (isDone) {
                Meta.FINISHED_COMPACTION.put(batch, job.to());
                Meta.ERASING.delete(batch);
            } else {
                Meta.ERASING.put(batch, nextMain, nextSub, job.to());
            }
            store.size().writeReleased(batch, released);
            store.engine().write(batch);
            store.size().publishReleased(released);
        } catch (RuntimeException | Error failure) {
            store.counts().stopStoring(); // the failed batch may have held counts that are no longer marked dirty
            throw failure;
        } finally {
            store.writeLock().unlock();
        }
        deadKeys.forEach(store.cache()::erased);
        return isDone;
    }

    public long erased() {
        return erased;
    }

    private boolean collect() {
        int limit = store.config().compactionBatch();
        int visited = 0;
        try (HistoryCursor cursor = store.history().walk(nextMain, nextSub, job.to())) {
            while (cursor.next()) {
                if (visited++ == limit) {
                    nextMain = cursor.main();
                    nextSub = cursor.sub();
                    return false;
                }
                visit(cursor);
            }
            return true;
        }
    }

    private void visit(HistoryCursor cursor) {
        RecordHeader record = cursor.record();
        // The previous compaction handled records up to its revision. A superseded tombstone is erased when the scan
        // reaches its own revision.
        if (record.main() > job.from() && record.supersedes() && record.kind() != RecordHeader.Kind.CREATION) {
            History.erase(batch, record.supersededMain(), record.supersededSub());
            store.readCaches().values().erased(record.supersededMain(), record.supersededSub());
            released += record.supersededCost();
            erased++;
        }
        if (record.tombstone() && record.main() < job.to()) {
            History.erase(batch, record.main(), record.sub());
            released += record.cost();
            erased++;
            Key key = cursor.change().key();
            int stamp = store.cache().stamp(key);
            if (isStillNewest(key, record)) {
                deadKeys.add(key);
                tombstones.add(record);
                stamps.add(stamp);
            }
        }
    }

    /** Requires the write lock, because a key may have been put again since the scan found its tombstone. */
    private void eraseDeadKeys() {
        for (int i = 0; i < deadKeys.size(); i++) {
            Key key = deadKeys.get(i);
            if (store.cache().stamp(key) == stamps.get(i) || isStillNewest(key, tombstones.get(i))) {
                batch.delete(Bucket.KV, key.bytes());
            }
        }
    }

    private boolean isStillNewest(Key key, RecordHeader tombstone) {
        byte[] stored = store.engine().get(Bucket.KV, key.bytes());
        if (stored == null) {
            return false;
        }
        RecordHeader newest = RecordHeader.decode(stored, stored.length);
        return newest.tombstone() && newest.isAt(tombstone.main(), tombstone.sub());
    }
}
