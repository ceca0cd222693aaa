package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.StoredChanges;
import java.util.List;

/**
 * Notified of keyspace changes on the apply thread, after readers can see them. Must not block or
 * throw.
 */
public interface ChangeListener {

    /**
     * One batch is published: {@code revision} is now current, {@code changes} are all its changes in revision order.
     * Those of a large batch are {@link StoredChanges}, which need not fit the heap.
     */
    void published(long revision, List<Change> changes);

    /** History below this revision is no longer readable. */
    void compacted(long compactRevision);

    /**
     * A snapshot replaced the state. The skipped changes are available only from the store.
     */
    void reset();
}
