package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.engine.Cursor;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.Key;
import java.util.Arrays;

/**
 * A cursor over {@link History} in revision order. Not thread-safe.
 */
public final class HistoryCursor implements AutoCloseable {
    private final Cursor cursor;
    private final byte[] header = new byte[RecordHeader.MAX_HEADER_BYTES];
    private byte[] start = header;
    /** Main and sub in eight bytes each, big-endian. */
    private byte[] revisionKey = header;

    private int storedBytes;
    private int replacedBytes;

    HistoryCursor(Cursor cursor) {
        this.cursor = cursor;
    }

    public boolean next() {
        if (!cursor.next()) {
            return false;
        }
        revisionKey = cursor.key();
        return true;
    }

    public long main() {
        return History.main(revisionKey);
    }

    public long sub() {
        return History.sub(revisionKey);
    }

    /** The record alone, without reading the KeyValue. */
    public RecordHeader record() {
        int length = cursor.peekValue(header);
        return RecordHeader.decode(header, length);
    }

    /**
     * Whether the record belongs to this key. Reads only the prefix needed to decide.
     */
    public boolean isOf(Key key) {
        int enough = RecordHeader.MAX_HEADER_BYTES + 1 + Varints.MAX_BYTES + key.length();
        if (start.length < enough) {
            start = new byte[enough];
        }
        storedBytes = cursor.peekValue(start);
        return KeyValues.isOf(
                key,
                start,
                storedBytes - RecordHeader.decode(start, storedBytes).keyValueBytes());
    }

    /**
     * The length of the record last examined by {@link #isOf}.
     */
    public int storedBytes() {
        return storedBytes;
    }

    public Change change() {
        byte[] stored = cursor.value();
        RecordHeader record = RecordHeader.decode(stored, stored.length);
        byte[] keyValue = Arrays.copyOfRange(stored, stored.length - record.keyValueBytes(), stored.length);
        replacedBytes = record.supersededBytes();
        return new Change(
                record.revision(), record.tombstone(), KeyValues.key(keyValue, 0), keyValue, record.superseded());
    }

    /** Length of the KeyValue before the last {@link #change}. */
    public int replacedBytes() {
        return replacedBytes;
    }

    @Override
    public void close() {
        cursor.close();
    }
}
