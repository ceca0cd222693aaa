package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import org.jspecify.annotations.Nullable;

/**
 * Scans history incrementally for a change of one key. Not thread-safe.
 */
final class KeySearch {
    /**
     * The engine reads each scanned record in full. This many bytes cost as much as one more small
     * record.
     */
    private static final int BYTES_PER_RECORD = 1 << 10;

    private final History history;
    private final Key key;
    private long nextMain;
    private long nextSub;

    KeySearch(History history, Key key, long fromRevision) {
        this.history = history;
        this.key = key;
        this.nextMain = fromRevision;
    }

    /**
     * Scans up to this many more records, fewer if they are large. Returns the key's first change,
     * or null.
     */
    @Nullable
    RecordHeader next(int records) {
        long left = records;
        try (HistoryCursor cursor = history.walk(nextMain, nextSub, Long.MAX_VALUE)) {
            while (left > 0 && cursor.next()) {
                if (cursor.isOf(key)) {
                    return cursor.record();
                }
                nextMain = cursor.main();
                nextSub = cursor.sub() + 1;
                left -= 1 + cursor.storedBytes() / BYTES_PER_RECORD;
            }
            return null;
        }
    }
}
