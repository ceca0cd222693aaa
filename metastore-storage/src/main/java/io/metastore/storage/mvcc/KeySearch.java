package io.metastore.storage.mvcc;

import org.jspecify.annotations.Nullable;

/** Looks through history for a change of one key, some records at a time. Belongs to one thread. */
final class KeySearch {
    /** The engine reads the whole of each record that is walked over: so many bytes take as long as one more small record. */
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

    /** The first change of the key among so many more records, fewer if they are large; null if there is none. */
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
