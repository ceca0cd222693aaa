package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.internal.cache.CacheLookups;
import io.metastore.storage.mvcc.internal.cache.CacheLookups.Cache;
import io.metastore.storage.mvcc.internal.cache.ClockCache;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the version that a key had at an old revision. On disk the versions of a key form a chain from newest to
 * oldest. This index remembers the links that readers have followed, so later reads use a binary search. History
 * records never change, so writes do not touch the index. Bounded in bytes; thread-safe.
 *
 * <p>A missing record was erased by a compaction past the reader's revision. Callers check for that afterwards.
 */
public final class VersionIndex {
    /** Links followed before the key is also searched forwards from the revision. */
    private static final int STEPS_BEFORE_FORWARD_SEARCH = 32;
    /** A point lookup costs about as much as this many cursor steps. */
    private static final int RECORDS_PER_STEP = 4;

    private static final int KEY_OVERHEAD_BYTES = 48;

    private final History history;
    private final ClockCache<Key, VersionList> lists;
    private final CacheLookups lookups;

    public VersionIndex(History history, long maxBytes, CacheLookups lookups) {
        this.history = history;
        this.lists = new ClockCache<>(maxBytes);
        this.lookups = lookups;
    }

    /** The live version at {@code revision} of the key of {@code newest}, possibly without its value; null if none. */
    public @Nullable KeyVersion aliveAt(KeyVersion newest, long revision) {
        if (newest.modRevision() <= revision) {
            return newest.isTombstone() ? null : newest;
        }
        RecordHeader next = firstChangeAfter(revision, newest);
        if (next == null || isCreation(next)) {
            return null;
        }
        Key key = newest.key();
        VersionList known = known(key);
        int position = known.lowerBound(next.supersededMain(), next.supersededSub());
        boolean hit = known.isAt(position, next.supersededMain(), next.supersededSub());
        lookups.count(Cache.VERSION_INDEX, hit);
        if (hit) {
            return known.version(position, key, history);
        }
        KeyVersion found = history.read(key, next.supersededMain(), next.supersededSub());
        if (found != null) {
            VersionList extended = known.with(List.of(found));
            lists.offer(key, extended, bytesOf(key, extended));
        }
        return found;
    }

    /** Whether {@link #aliveAt} would find a version. */
    public boolean isAliveAt(KeyVersion newest, long revision) {
        if (newest.modRevision() <= revision) {
            return !newest.isTombstone();
        }
        if (!newest.isTombstone() && newest.createRevision() <= revision) {
            return true;
        }
        RecordHeader next = firstChangeAfter(revision, newest);
        return next != null && !isCreation(next);
    }

    public long bytes() {
        return lists.bytes();
    }

    private @Nullable RecordHeader firstChangeAfter(long revision, KeyVersion newest) {
        RecordHeader change = newest.record();
        if (change.supersededMain() <= revision) {
            return change;
        }
        VersionList known = known(newest.key());
        int position = known.lowerBound(revision + 1, 0);
        if (position < known.size()) {
            change = known.header(position);
        }
        boolean hit = change.supersededMain() <= revision;
        lookups.count(Cache.VERSION_INDEX, hit);
        return hit ? change : search(newest.key(), revision, change);
    }

    /**
     * Follows the chain back from {@code later}. A key with a long chain changes often, so its first change is probably
     * close to the revision: a forward scan from there takes turns with the chain, each going twice as far as before.
     */
    private @Nullable RecordHeader search(Key key, long revision, RecordHeader later) {
        List<KeyVersion> visited = new ArrayList<>();
        KeySearch forward = new KeySearch(history, key, revision + 1);
        RecordHeader change = later;
        for (int steps = 1; change.supersededMain() > revision; steps++) {
            RecordHeader first = steps >= STEPS_BEFORE_FORWARD_SEARCH && Integer.bitCount(steps) == 1
                    ? forward.next(RECORDS_PER_STEP * steps)
                    : null;
            Revision next = first == null ? change.superseded() : first.revision();
            KeyVersion version =
                    next.compareTo(change.revision()) < 0 ? history.read(key, next.main(), next.sub()) : null;
            if (version == null) {
                return null;
            }
            change = version.record();
            visited.add(version.slim(history));
            if (change.supersededMain() <= revision || visited.size() == VersionList.MAX_VERSIONS / 2) {
                VersionList extended = known(key).with(visited);
                lists.put(key, extended, bytesOf(key, extended));
                visited.clear();
            }
        }
        return change;
    }

    private VersionList known(Key key) {
        VersionList list = lists.get(key);
        return list == null ? VersionList.EMPTY : list;
    }

    private static long bytesOf(Key key, VersionList list) {
        return KEY_OVERHEAD_BYTES + key.length() + list.bytes();
    }

    private static boolean isCreation(RecordHeader change) {
        return !change.supersedes() || change.kind() == RecordHeader.Kind.CREATION;
    }
}
