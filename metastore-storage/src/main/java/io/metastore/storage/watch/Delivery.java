package io.metastore.storage.watch;

import java.util.List;

/**
 * The catch-up result for one watcher.
 * @param next the watcher's cursor after it has accepted all blocks
 * @param compactRevision nonzero if the history that the watcher needs is compacted
 */
record Delivery(Watcher watcher, List<EventBlock> blocks, long next, long compactRevision) {

    static Delivery found(Watcher watcher, List<EventBlock> blocks, long next) {
        return new Delivery(watcher, blocks, next, 0);
    }

    static Delivery compacted(Watcher watcher, long compactRevision) {
        return new Delivery(watcher, List.of(), 0, compactRevision);
    }

    boolean isCompacted() {
        return compactRevision != 0;
    }
}
