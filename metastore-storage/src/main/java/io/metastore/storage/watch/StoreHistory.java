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
 * Adapts the MVCC store to {@link WatchHistory}.
 */
record StoreHistory(MvccStore store) implements WatchHistory {

    @Override
    public long currentRevision() {
        return store.currentRevision();
    }

    @Override
    public long compactedRevision() {
        return store.compactedRevision();
    }

    @Override
    public RevisionGaps gaps() {
        return store.gaps();
    }

    @Override
    public byte @Nullable [] keyValueBefore(Change change) {
        return store.keyValueBefore(change);
    }

    @Override
    public long changesIn(KeyRange range, long fromRevision, int sharers, Consumer<Change> visitor) {
        return store.changesIn(range, fromRevision, sharers, visitor);
    }

    @Override
    public Revision changesBetween(
            Revision from, Revision to, int maxRevisions, long maxBytes, ObjIntConsumer<Change> visitor)
            throws CompactedException {
        return store.changesBetween(from, to, maxRevisions, maxBytes, visitor);
    }

    /** Half the memory limit of a read, because a read's response may be built at the same time. */
    @Override
    public long maxResponseBytes() {
        return store.config().maxReadBytes() / 2;
    }
}
