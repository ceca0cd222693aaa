package io.metastore.server.internal.features.standby.following;

import io.metastore.api.log.SourceRecord;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceInfo;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.StateMachine;

/**
 * Decides whether etcd can replay the revisions that a standby lacks. For every 1,000 revisions that it sends to a lagging
 * watcher, etcd decodes the whole backlog under the lock that each write takes (mvcc/watchable_store.go, syncWatchers).
 * A snapshot takes no such lock.
 */
final class Backlog {
    static final long MAX_REVISIONS = 5_000;

    /** The limit for an open watch, which also has revisions in transit. */
    static final long MAX_WATCH_LAG = 3 * MAX_REVISIONS;

    private static final long MAX_BYTES = 32L << 20;
    private static final long SAMPLED_REVISIONS = 1_000;

    /** A bound on the size of etcd's pages in relation to their records. */
    private static final int PAGE_OVERHEAD = 3;

    private Backlog() {}

    /** No call reports the backlog's size, so this estimates it from the latest revisions and from the source's growth. */
    static boolean isTooLarge(StateMachine state, Source source, long revisions) {
        return revisions > MAX_REVISIONS
                || (revisions > 0
                        && (revisions * recentBytesPerRevision(state.store()) > MAX_BYTES
                                || SourceInfo.bytesInUse(source) / PAGE_OVERHEAD - state.dbSizeInUse() > MAX_BYTES));
    }

    private static long recentBytesPerRevision(MvccStore store) {
        long first = Math.max(1, store.currentRevision() - SAMPLED_REVISIONS);
        long last = first;
        long bytes = 0;
        try (LocalHistory history = new LocalHistory(store, first)) {
            while (bytes < MAX_BYTES) {
                SourceRecord record = history.nextUpTo(Long.MAX_VALUE, 0);
                if (record == null) {
                    break;
                }
                bytes += record.getSerializedSize();
                last = record.getRevision();
            }
        }
        return bytes / (last - first + 1);
    }
}
