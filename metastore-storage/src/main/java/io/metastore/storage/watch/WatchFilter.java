package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.KeyRange;

/**
 * A watcher's range and options. Watchers with equal filters receive the same events, which are
 * built once for all.
 */
record WatchFilter(KeyRange range, boolean puts, boolean deletes, boolean prevKv) {

    boolean includes(Change change) {
        return kindIncluded(change) && range.contains(change.key());
    }

    /** For changes whose key is known to lie in the range. */
    boolean kindIncluded(Change change) {
        return change.tombstone() ? deletes : puts;
    }
}
