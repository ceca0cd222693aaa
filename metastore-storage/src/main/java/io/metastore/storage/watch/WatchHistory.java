package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.RevisionGaps;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The watch hub's view of the store. Thread-safe.
 */
public interface WatchHistory {

    static WatchHistory of(MvccStore store) {
        return new StoreHistory(store);
    }

    /** The newest published revision. */
    long currentRevision();

    /** Below this revision history is not readable; negative if there was no compaction yet. */
    long compactedRevision();

    default RevisionGaps gaps() {
        return RevisionGaps.NONE;
    }

    /**
     * Visits the changes of whole revisions, in order, from {@code fromRevision} up to {@code
     * toRevision} or until {@code maxRevisions} revisions were visited. An exception from the
     * visitor aborts the scan.
     * @return the revision to continue from
     * @throws CompactedException if {@code fromRevision} lies below the compact revision
     */
    long changes(long fromRevision, long toRevision, int maxRevisions, Consumer<Change> visitor)
            throws CompactedException;

    /** The marshaled KeyValue of the change's key just before it; null if there was none or it is compacted. */
    byte @Nullable [] keyValueBefore(Change change);

    /** See {@link MvccStore#changesIn}. By default the caller always has to use {@link #changes}. */
    default long changesIn(KeyRange range, long fromRevision, int sharers, Consumer<Change> visitor) {
        return fromRevision;
    }

    /** See {@link MvccStore#changesBetween}. By default revisions are read whole, whatever their size. */
    default Revision changesBetween(
            Revision from, Revision to, int maxRevisions, long maxBytes, ObjIntConsumer<Change> visitor)
            throws CompactedException {
        return new Revision(changes(from.main(), to.main() - 1, maxRevisions, change -> visitor.accept(change, 0)), 0);
    }

    /** The memory for a large revision that a watcher wants in one response. */
    default long maxResponseBytes() {
        return ResponseBody.MAX_BYTES;
    }
}
