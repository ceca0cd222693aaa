package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import java.util.List;

/** Reads the changes of all keys from history, in revision order. */
public final class ChangeReader {
    /** Includes the previous values, which watchers may request. */
    private static final int MAX_CHANGES_BYTES = 8 << 20;

    private ChangeReader() {}

    /** Adds whole revisions of any size to {@code found}, and returns the revision to continue from. */
    public static long wholeRevisions(ReadTxn txn, long from, long to, int maxRevisions, List<Change> found)
            throws CompactedException {
        requireHistory(txn, from);
        long last = Math.min(to, txn.revision());
        try (HistoryCursor cursor = txn.history().walk(Math.max(0, from), 0, Math.max(0, last))) {
            long main = 0;
            int revisions = 0;
            long bytes = 0;
            while (cursor.next()) {
                if (cursor.main() != main) {
                    if (revisions == maxRevisions || bytes > MAX_CHANGES_BYTES) {
                        return cursor.main();
                    }
                    main = cursor.main();
                    revisions++;
                }
                Change change = cursor.change();
                bytes += change.keyValue().length + cursor.replacedBytes();
                found.add(change);
            }
        }
        return last + 1;
    }

    private static void requireHistory(ReadTxn txn, long from) throws CompactedException {
        if (!txn.dependOn(from)) {
            throw new CompactedException(txn.compactedRevision());
        }
    }
}
