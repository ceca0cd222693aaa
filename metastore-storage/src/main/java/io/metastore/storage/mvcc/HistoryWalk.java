package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A walk over all stored changes in revision order, with keys and values as etcd stores them. It may be paused, and pauses now
 * and then by itself, so that nobody waits for it. Belongs to one thread at a time.
 *
 * <p>It asks the engine for as little as there is: records say themselves which revision they have, and go into one array. None
 * leaves an object behind, as there may be millions.
 */
public final class HistoryWalk implements AutoCloseable {
    /** Length of the longest {@link #revisionKey}. */
    public static final int LONGEST_KEY_BYTES = 2 * Long.BYTES + 2;

    /** Records between two pauses: some ten milliseconds. */
    private static final int RECORDS_AT_ONCE = 1 << 14;

    private final EngineReader engine;
    private byte[] stored = new byte[4 << 10];
    private int storedLength;
    private @Nullable Cursor cursor;
    private int sincePause;

    // Of the record at which it is.
    private boolean begun;
    private long main;
    private long sub;
    private boolean tombstone;
    private int keyValueLength;

    private final byte[] keyOfLive = new byte[LONGEST_KEY_BYTES - 1];
    private final byte[] keyOfTombstone = new byte[LONGEST_KEY_BYTES];

    public HistoryWalk(EngineReader engine) {
        this.engine = engine;
    }

    /** Bytes of all records that there are: of each its KeyValue, its revision, and 16 more that a database needs for an entry. */
    public static long recordBytes(EngineReader engine) {
        return Meta.SIZE.read(engine, 0, 0)[0];
    }

    public boolean next() {
        if (sincePause++ == RECORDS_AT_ONCE) {
            pause();
        }
        Cursor open = cursor;
        if (open == null) {
            open = engine.cursor(Bucket.REV, behind(), null);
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
        begun = true;
        return true;
    }

    /** Main (8), '_', sub (8), and 't' for a tombstone (etcd: mvcc/revision.go). Good until the next record. */
    public byte[] revisionKey() {
        byte[] key = tombstone ? keyOfTombstone : keyOfLive;
        ByteBuffer revision = ByteBuffer.wrap(key);
        revision.putLong(main).put((byte) '_').putLong(sub);
        if (tombstone) {
            revision.put((byte) 't');
        }
        return key;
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

    /** Lets go the engine; the walk goes on behind the record at which it is. */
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

    private byte @Nullable [] behind() {
        if (!begun) {
            return null;
        }
        byte[] key = History.key(main, sub);
        return Arrays.copyOf(key, key.length + 1);
    }
}
