package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.ArrayList;
import java.util.List;

/**
 * A forward scan of history that finds each key's first change after a revision. All keys of one read share it. It
 * advances in turns with the read's chain lookups, and each turn costs about as much as they did, so a scan that finds
 * nothing at most doubles the cost of the read. Not thread-safe.
 */
public final class FirstChanges {
    private static final int LOOKUPS_PER_TURN = 32;
    /** A point lookup costs about as much as this many cursor steps. */
    private static final int RECORDS_PER_LOOKUP = 4;
    /** The engine reads each scanned record in full. This many bytes cost as much as one more small record. */
    private static final int BYTES_PER_RECORD = 1 << 10;

    private final KeyRange range;
    private final long revision;
    private long nextMain;
    private long nextSub;
    private int lookups;

    public FirstChanges(KeyRange range, long revision) {
        this.range = range;
        this.revision = revision;
        this.nextMain = revision + 1;
    }

    /** Counts one chain lookup. If it is the scan's turn, returns the first changes found, without their values. */
    List<KeyVersion> afterLookup(History history, long lastRevision) {
        if (++lookups % LOOKUPS_PER_TURN != 0 || nextMain > lastRevision) {
            return List.of();
        }
        List<KeyVersion> found = new ArrayList<>();
        int left = LOOKUPS_PER_TURN * RECORDS_PER_LOOKUP;
        try (HistoryCursor cursor = history.walk(nextMain, nextSub, lastRevision)) {
            while (left > 0 && cursor.next()) {
                RecordHeader change = cursor.record();
                if (change.supersededMain() <= revision) {
                    KeyVersion version = cursor.version();
                    if (range.contains(version.key())) {
                        found.add(version.slim(history));
                    }
                }
                nextMain = change.main();
                nextSub = change.sub() + 1;
                left -= 1 + change.keyValueBytes() / BYTES_PER_RECORD;
            }
        }
        return List.copyOf(found);
    }
}
