package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.cache.ClockCache;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.cache.ValueLoader;
import io.metastore.storage.mvcc.internal.count.PageCounts;
import io.metastore.storage.mvcc.internal.index.KeyIndex;
import io.metastore.storage.mvcc.internal.index.VersionIndex;
import io.metastore.storage.mvcc.internal.record.History;

/**
 * The in-memory structures that speed up range reads. All are derived from the engine's content on demand, so a restart
 * or a snapshot restore starts with a new, empty set.
 */
public record ReadCaches(
        KeyIndex index,
        VersionIndex versions,
        ValueLoader values,
        ClockCache<KeyRange, ChangePlan> plans,
        PageCounts pageCounts) {

    /** Together they use at most {@code maxBytes}, and the fixed limit of {@link PageCounts}. */
    static ReadCaches empty(CurrentKeys keys, History history, long maxBytes, Runnable abortIfRestorePending) {
        long sixteenth = maxBytes / 16;
        return new ReadCaches(
                new KeyIndex(keys, history, 5 * sixteenth, abortIfRestorePending),
                new VersionIndex(history, 3 * sixteenth, keys.lookups()),
                new ValueLoader(history, keys, 7 * sixteenth),
                new ClockCache<>(sixteenth),
                new PageCounts());
    }

    public long bytes() {
        return index.bytes() + versions.bytes() + values.bytes() + plans.bytes();
    }
}
