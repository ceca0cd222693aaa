package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recovery data of a batch that is written in chunks. Until the last write, {@link Meta#STAGED} marks the state as
 * incomplete. After a crash the chunks are rolled back, and Raft applies their entries again.
 *
 * <p>Key changes need no undo data, because each history record names the one it supersedes. For all other rows, each
 * chunk has one undo record: a sequence of bucket name, key and previous value, each with its length (-1: no value).
 * Guarded by the store's write lock.
 *
 * <p>For example, revision 9 is published, and a crash follows two chunks of revision 10. The marker holds (9, 2), so
 * {@link #rollBack} undoes the history above 9, newest first, and then applies undo records 1 and 0.
 *
 * <p>Resuming after a crash would need a stored position within every kind of command. Ingesting table files at once
 * would need an external sort, a second read path for the transaction's own writes, and another implementation for the
 * memory engine.
 */
final class Staging {
    private static final Logger LOG = LoggerFactory.getLogger(Staging.class);
    private static final int ROLLBACK_BATCH_BYTES = 1 << 20;
    private static final int ABSENT = -1;

    private final KvEngine engine;
    private final History history;
    private final CurrentKeys keys;
    private long chunks;

    Staging(KvEngine engine, History history, CurrentKeys keys) {
        this.engine = engine;
        this.history = history;
        this.keys = keys;
    }

    /** Adds the marker and the undo record to a chunk that is about to be written. */
    void prepare(TrackedBatch chunk, long publishedRevision) {
        EngineBatch batch = chunk.target();
        batch.put(Bucket.META, undoKey(chunks), undoRecord(chunk.rows()));
        chunks++;
        Meta.STAGED.put(batch, publishedRevision, chunks);
    }

    /** Adds the removal of all recovery data, if there is any, to the last write of a batch. */
    void finish(EngineBatch batch) {
        if (chunks == 0) {
            return;
        }
        while (chunks > 0) {
            chunks--;
            batch.delete(Bucket.META, undoKey(chunks));
        }
        Meta.STAGED.delete(batch);
    }

    /** Removes the chunks of an unfinished batch. Call it before anything is cached. It resumes after a crash. */
    void rollBack() {
        long[] marker = Meta.STAGED.read(engine, 0, 0);
        chunks = marker[1];
        if (chunks == 0) {
            return;
        }
        LOG.info("rolling back a partly applied batch revision={} chunks={}", marker[0], chunks);
        EngineBatch batch = engine.newBatch();
        byte[] end = null;
        do {
            end = undoRecords(batch, History.key(marker[0] + 1, 0), end);
            write(batch);
        } while (end != null);
        for (long chunk = chunks - 1; chunk >= 0; chunk--) {
            undoRows(batch, chunk);
            write(batch);
        }
        finish(batch);
        write(batch);
    }

    /** Undoes the newest history records in a range. Returns the end of the remaining range, or null if none remains. */
    private byte @Nullable [] undoRecords(EngineBatch batch, byte[] from, byte @Nullable [] to) {
        try (Cursor cursor = engine.reverseCursor(Bucket.REV, from, to)) {
            while (cursor.next()) {
                byte[] stored = cursor.value();
                KeyVersion staged = CurrentRecord.decodeWhole(null, stored, 0, stored.length);
                RecordHeader record = staged.record();
                KeyVersion before = record.supersedes()
                        ? history.read(staged.key(), record.supersededMain(), record.supersededSub())
                        : null;
                if (before != null) {
                    keys.put(batch, before);
                } else if (record.kind() == RecordHeader.Kind.CREATION) {
                    batch.delete(Bucket.KV, staged.key().bytes()); // a new key, or its tombstone is compacted
                } else {
                    throw new EngineException("cannot roll back: missing history record " + record.superseded());
                }
                History.erase(batch, record.main(), record.sub());
                if (batch.bytes() >= ROLLBACK_BATCH_BYTES) {
                    return cursor.key();
                }
            }
            return null;
        }
    }

    private byte[] undoRecord(List<TrackedBatch.Row> rows) {
        List<byte @Nullable []> fields = new ArrayList<>(3 * rows.size());
        int from = 0;
        for (int to = 1; to <= rows.size(); to++) {
            if (to == rows.size() || !rows.get(to).follows(rows.get(to - 1))) {
                addUndoFields(rows.subList(from, to), fields);
                from = to;
            }
        }
        int bytes = 0;
        for (byte[] field : fields) {
            bytes += Integer.BYTES + (field == null ? 0 : field.length);
        }
        ByteBuffer record = ByteBuffer.allocate(bytes);
        for (byte[] field : fields) {
            if (field == null) {
                record.putInt(ABSENT);
            } else {
                record.putInt(field.length).put(field);
            }
        }
        return record.array();
    }

    /** @param run ascending rows of one bucket, such as the keys of a lease */
    private void addUndoFields(List<TrackedBatch.Row> run, List<byte @Nullable []> fields) {
        Bucket bucket = run.getFirst().bucket();
        byte[] name = bucket.name().getBytes(StandardCharsets.US_ASCII);
        try (AscendingReader stored = run.size() < AscendingReader.MIN_KEYS
                ? null
                : new AscendingReader(
                        engine, bucket, run.getFirst().key(), run.getLast().key())) {
            for (TrackedBatch.Row row : run) {
                byte[] value = stored == null ? null : stored.tryGet(row.key());
                fields.add(name);
                fields.add(row.key());
                fields.add(value == null ? engine.get(bucket, row.key()) : value);
            }
        }
    }

    private void undoRows(EngineBatch batch, long chunk) {
        byte[] stored = engine.get(Bucket.META, undoKey(chunk));
        if (stored == null) {
            throw new EngineException("cannot roll back: missing undo record " + chunk);
        }
        ByteBuffer record = ByteBuffer.wrap(stored);
        while (record.hasRemaining()) {
            Bucket bucket = Bucket.valueOf(new String(take(record, record.getInt()), StandardCharsets.US_ASCII));
            byte[] key = take(record, record.getInt());
            int length = record.getInt();
            if (length == ABSENT) {
                batch.delete(bucket, key);
            } else {
                batch.put(bucket, key, take(record, length));
            }
        }
    }

    private void write(EngineBatch batch) {
        engine.write(batch);
        batch.clear();
    }

    private static byte[] take(ByteBuffer record, int length) {
        byte[] field = new byte[length];
        record.get(field);
        return field;
    }

    private static byte[] undoKey(long chunk) {
        return ("mvcc.undo." + chunk).getBytes(StandardCharsets.US_ASCII);
    }
}
