package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over all stored changes in revision order, in etcd's key and value format. It releases
 * its cursor periodically and on request, so that it does not block others. Not thread-safe.
 * <p>There may be millions of records, so it minimizes engine calls and allocates nothing per
 * record: each is read into a reused array, and its revision comes from its header.
 */
public final class HistoryWalk implements AutoCloseable {
    /** Length of the longest {@link #revisionKey}. */
    public static final int LONGEST_KEY_BYTES = 2 * Long.BYTES + 2;

    /**
     * Records between pauses, which take tens of milliseconds to read.
     */
    private static final int RECORDS_BETWEEN_PAUSES = 1 << 14;

    private final EngineReader engine;
    private final long firstRevision;
    private final byte @Nullable [] endKey;
    private byte[] stored = new byte[4 << 10];
    private int storedLength;
    private @Nullable Cursor cursor;
    private int sincePause;

    // The current record.
    private boolean started;
    private long main;
    private long sub;
    private boolean tombstone;
    private int keyValueLength;

    private final byte[] keyOfLive = new byte[LONGEST_KEY_BYTES - 1];
    private final byte[] keyOfTombstone = new byte[LONGEST_KEY_BYTES];

    public HistoryWalk(EngineReader engine) {
        this(engine, 0);
    }

    /** Skips the changes before a revision. */
    public HistoryWalk(EngineReader engine, long firstRevision) {
        this(engine, firstRevision, Long.MAX_VALUE);
    }

    /** Visits the changes from one revision to another, both inclusive. */
    public HistoryWalk(EngineReader engine, long firstRevision, long lastRevision) {
        this.engine = engine;
        this.endKey = lastRevision == Long.MAX_VALUE ? null : History.key(lastRevision + 1, 0);
        this.firstRevision = firstRevision;
    }

    /**
     * The total size of all records: for each, its KeyValue, its revision key and 16 bytes of bbolt
     * overhead.
     */
    public static long recordBytes(EngineReader engine) {
        return Meta.SIZE.read(engine, 0, 0)[0];
    }

    public boolean next() {
        if (sincePause++ == RECORDS_BETWEEN_PAUSES) {
            pause();
        }
        Cursor open = cursor;
        if (open == null) {
            open = engine.cursor(Bucket.REV, resumeKey(), endKey);
            cursor = open;
        }
        if (!open.next()) {
            return false;
        }
        storedLength = open.peekValue(stored);
        if (storedLength > stored.length) {
            stored = new byte[Math.max(storedLength, 2 * stored.length)];
            storedLength = open.peekValue(stored);
        }
        RecordHeader record = RecordHeader.decode(stored, storedLength);
        main = record.main();
        sub = record.sub();
        tombstone = record.tombstone();
        keyValueLength = record.keyValueBytes();
        started = true;
        return true;
    }

    /**
     * Main (8), '_', sub (8), and 't' for a tombstone (etcd: mvcc/revision.go). Valid until the
     * next record.
     */
    public byte[] revisionKey() {
        byte[] key = tombstone ? keyOfTombstone : keyOfLive;
        ByteBuffer revision = ByteBuffer.wrap(key);
        revision.putLong(main).put((byte) '_').putLong(sub);
        if (tombstone) {
            revision.put((byte) 't');
        }
        return key;
    }

    /** The main revision of the current record. */
    public long revision() {
        return main;
    }

    public boolean isTombstone() {
        return tombstone;
    }

    /** An array that holds the marshaled KeyValue from {@link #keyValueStart} on, until the next record. */
    public byte[] stored() {
        return stored;
    }

    public int keyValueStart() {
        return storedLength - keyValueLength;
    }

    public int keyValueLength() {
        return keyValueLength;
    }

    /**
     * Releases the engine cursor. Iteration resumes after the current record.
     */
    public void pause() {
        if (cursor != null) {
            cursor.close();
            cursor = null;
        }
        sincePause = 0;
    }

    @Override
    public void close() {
        pause();
    }

    private byte[] resumeKey() {
        if (!started) {
            return History.key(firstRevision, 0);
        }
        byte[] key = History.key(main, sub);
        return Arrays.copyOf(key, key.length + 1);
    }
}
