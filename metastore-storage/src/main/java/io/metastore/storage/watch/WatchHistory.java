package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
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

    RevisionGaps gaps();

    /** The marshaled KeyValue of the change's key just before it; null if there was none or it is compacted. */
    byte @Nullable [] keyValueBefore(Change change);

    /** See {@link MvccStore#changesIn}. */
    long changesIn(KeyRange range, long fromRevision, int sharers, Consumer<Change> visitor);

    /** See {@link MvccStore#changesBetween}. */
    Revision changesBetween(Revision from, Revision to, int maxRevisions, long maxBytes, ObjIntConsumer<Change> visitor)
            throws CompactedException;

    /** The memory for the events of a large revision that are held at once, such as in one response. */
    long maxResponseBytes();
}
