package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import java.util.ArrayList;
import java.util.List;

/** Reads the changes of all keys from history, in revision order. */
public final class ChangeReader {
    /** The heap for a change, in addition to its key and value. */
    private static final int CHANGE_BYTES = 200;

    /** A change, and the length of the KeyValue that it supersedes. */
    public record Found(Change change, int previousBytes) {}

    /** Consecutive changes, and the position to continue from. */
    public record Page(List<Found> changes, Revision next) {}

    private ChangeReader() {}

    /** Reads whole revisions up to about {@code maxBytes}, or a part of the first one if that alone is larger. */
    public static Page page(ReadTxn txn, Revision from, Revision to, int maxRevisions, long maxBytes)
            throws CompactedException {
        if (!txn.dependOn(from.main())) {
            throw new CompactedException(txn.compactedRevision());
        }
        Revision end = to.main() > txn.revision() ? new Revision(txn.revision() + 1, 0) : to;
        if (from.compareTo(end) >= 0) {
            return new Page(List.of(), from);
        }
        List<Found> found = new ArrayList<>();
        try (HistoryCursor cursor = txn.history().walk(from, end)) {
            long main = 0;
            int revisionStart = 0;
            int revisions = 0;
            long bytes = 0;
            while (cursor.next()) {
                if (cursor.main() != main) {
                    main = cursor.main();
                    revisionStart = found.size();
                    revisions++;
                }
                if (bytes > maxBytes || revisions > maxRevisions) {
                    return revisionStart == 0
                            ? new Page(found, new Revision(main, cursor.sub()))
                            : new Page(found.subList(0, revisionStart), new Revision(main, 0));
                }
                Change change = cursor.change();
                bytes += (long) CHANGE_BYTES + change.keyValue().length + cursor.replacedBytes();
                found.add(new Found(change, cursor.replacedBytes()));
            }
        }
        return new Page(found, end);
    }
}
