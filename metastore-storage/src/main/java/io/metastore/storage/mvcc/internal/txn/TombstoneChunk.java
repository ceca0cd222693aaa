package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyValues;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.ArrayList;
import java.util.List;

/**
 * One chunk of a large deletion. Its keys ascend, and the batch does not read them before the chunk is staged, so they need
 * no pending versions, events or individual counts. Confined to the apply thread.
 */
public final class TombstoneChunk {
    /** The heap for one tombstone, in addition to the copies of its key. */
    private static final int TOMBSTONE_BYTES = 200;

    private final StoreState store;
    private final TrackedBatch batch;
    private final byte[] header = new byte[RecordHeader.MAX_HEADER_BYTES];
    private final List<KeyVersion> tombstones = new ArrayList<>();
    private long heapBytes;

    public TombstoneChunk(StoreState store, TrackedBatch batch) {
        this.store = store;
        this.batch = batch;
    }

    /** Deletes a live version that the engine holds. */
    public void add(KeyVersion live, long main, long sub) {
        Key key = live.key();
        byte[] keyValue = KeyValues.encodeTombstone(key);
        RecordHeader before = live.record();
        RecordHeader record = new RecordHeader(
                main,
                sub,
                RecordHeader.Kind.TOMBSTONE,
                before.main(),
                before.sub(),
                before.keyValueBytes(),
                keyValue.length);
        int headerBytes = record.encodeHeader(header);
        EngineBatch rows = batch.target();
        rows.put(Bucket.REV, History.key(main, sub), header, headerBytes, keyValue);
        rows.put(Bucket.KV, key.bytes(), header, headerBytes, keyValue);
        store.size().addPending(record.cost());
        tombstones.add(KeyVersion.ofNumbers(key, record, 0, 0, 0, store.history()));
        heapBytes += TOMBSTONE_BYTES + 11L * key.length();
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** Writes the batch without publishing it. The chunk must not be empty. */
    public void stage(ChangedRanges changed) {
        store.stageTombstones(batch, tombstones);
        KeyVersion first = tombstones.getFirst();
        changed.add(first.key(), first.modRevision());
        changed.add(tombstones.getLast().key(), first.modRevision());
    }

    public void clear() {
        tombstones.clear();
        heapBytes = 0;
    }
}
