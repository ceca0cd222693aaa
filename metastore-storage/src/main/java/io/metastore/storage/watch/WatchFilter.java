package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.KeyRange;

/**
 * A watcher's range and options. Watchers with equal filters receive the same events, which are
 * built once for all.
 */
record WatchFilter(KeyRange range, boolean puts, boolean deletes, Payload payload) {
    /** The values that an event carries. */
    enum Payload {
        VALUE,
        WITH_PREVIOUS,
        /** For the Java client's queues, so that a job is not sent to every consumer. */
        SMALL_VALUE
    }

    boolean prevKv() {
        return payload == Payload.WITH_PREVIOUS;
    }

    boolean includes(Change change) {
        return kindIncluded(change) && range.contains(change.key());
    }

    /** For changes whose key is known to lie in the range. */
    boolean kindIncluded(Change change) {
        return change.tombstone() ? deletes : puts;
    }
}
