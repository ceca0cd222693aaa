package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.engine.Cursor;
import io.metastore.storage.mvcc.Change;
import java.util.Arrays;

/**
 * A cursor over {@link History} in revision order. Not thread-safe.
 */
public final class HistoryCursor implements AutoCloseable {
    private final Cursor cursor;
    private final byte[] header = new byte[RecordHeader.MAX_HEADER_BYTES];
    /** Main and sub in eight bytes each, big-endian. */
    private byte[] revisionKey = header;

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

    public KeyVersion version() {
        byte[] stored = cursor.value();
        return CurrentRecord.decodeWhole(null, stored, 0, stored.length);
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
