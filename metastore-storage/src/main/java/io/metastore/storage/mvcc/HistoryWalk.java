package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over all stored changes in revision order, in etcd's key and value format. It releases
 * its cursor periodically and on request, so that it does not block others. Not thread-safe.
 * <p>There may be millions of records, so it minimizes engine calls and copies:
 * each is read into a reused array, and its revision comes from its header.
 */
public final class HistoryWalk implements AutoCloseable {
    /** Length of the longest {@link #revisionKey}. */
    public static final int LONGEST_KEY_BYTES = 2 * Long.BYTES + 2;

    /**
     * Records between pauses, which take tens of milliseconds to read.
     */
    private static final int RECORDS_BETWEEN_PAUSES = 1 << 14;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final EngineReader engine;
    private final long firstRevision;
    private final byte @Nullable [] endKey;
    private byte[] stored = new byte[4 << 10];
    private int storedLength;
    private @Nullable Cursor cursor;
    private int sincePause;

    /** Null before the first record. */
    private @Nullable RecordHeader header;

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
        header = RecordHeader.decode(stored, storedLength);
        return true;
    }

    /** The header of the current record. */
    public RecordHeader header() {
        return Objects.requireNonNull(header);
    }

    /**
     * Main (8), '_', sub (8), and 't' for a tombstone (etcd: mvcc/revision.go). Valid until the
     * next record.
     */
    public byte[] revisionKey() {
        RecordHeader record = header();
        byte[] key = record.tombstone() ? keyOfTombstone : keyOfLive;
        LONG.set(key, 0, record.main());
        key[Long.BYTES] = '_';
        LONG.set(key, Long.BYTES + 1, record.sub());
        if (record.tombstone()) {
            key[LONGEST_KEY_BYTES - 1] = 't';
        }
        return key;
    }

    /** The main revision of the current record. */
    public long revision() {
        return header().main();
    }

    public boolean isTombstone() {
        return header().tombstone();
    }

    /** An array that holds the marshaled KeyValue from {@link #keyValueStart} on, until the next record. */
    public byte[] stored() {
        return stored;
    }

    public int keyValueStart() {
        return storedLength - keyValueLength();
    }

    public int keyValueLength() {
        return header().keyValueBytes();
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
        if (header == null) {
            return History.key(firstRevision, 0);
        }
        byte[] key = History.key(header.main(), header.sub());
        return Arrays.copyOf(key, key.length + 1);
    }
}
