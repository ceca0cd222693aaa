package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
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
    /** A chain this short is cheaper to follow than to look for in a scan. */
    private static final int SHORT_CHAIN = 2;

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
        return aliveAt(newest, revision, null);
    }

    /** Like {@link #aliveAt(KeyVersion, long)}, with the scan that the keys of a range share; null for a single key. */
    public @Nullable KeyVersion aliveAt(KeyVersion newest, long revision, @Nullable FirstChanges ahead) {
        if (newest.modRevision() <= revision) {
            return newest.isTombstone() ? null : newest;
        }
        RecordHeader next = firstChangeAfter(revision, newest, ahead);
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
            remember(found);
        }
        return found;
    }

    /** Whether {@link #aliveAt} would find a version. */
    public boolean isAliveAt(KeyVersion newest, long revision, @Nullable FirstChanges ahead) {
        if (newest.modRevision() <= revision) {
            return !newest.isTombstone();
        }
        if (!newest.isTombstone() && newest.createRevision() <= revision) {
            return true;
        }
        RecordHeader next = firstChangeAfter(revision, newest, ahead);
        return next != null && !isCreation(next);
    }

    /** The revision of the key's last change at or before {@code revision}; 0 if none is known. */
    public long lastChangeUpTo(KeyVersion newest, long revision) {
        if (newest.modRevision() <= revision) {
            return newest.modRevision();
        }
        RecordHeader next = firstChangeAfter(revision, newest, null);
        return next == null ? 0 : next.supersededMain();
    }

    public long bytes() {
        return lists.bytes();
    }

    private @Nullable RecordHeader firstChangeAfter(long revision, KeyVersion newest, @Nullable FirstChanges ahead) {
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
        return hit ? change : search(newest.key(), revision, change, ahead);
    }

    /**
     * Follows the chain back from {@code later}. A key with a long chain changes often, so its first change is probably
     * close to the revision: a forward scan from there takes turns with the chain. The index keeps what the scan finds of
     * the range's other keys, which spares them their chains.
     */
    private @Nullable RecordHeader search(Key key, long revision, RecordHeader later, @Nullable FirstChanges shared) {
        List<KeyVersion> visited = new ArrayList<>();
        FirstChanges ahead = shared != null ? shared : new FirstChanges(KeyRange.ofKey(key), revision);
        RecordHeader change = later;
        for (int steps = 1; change.supersededMain() > revision; steps++) {
            Revision next = change.superseded();
            if (steps > SHORT_CHAIN) {
                for (KeyVersion first : ahead.afterLookup(history, later.main())) {
                    if (first.key().equals(key)) {
                        next = first.record().revision();
                    } else {
                        remember(first);
                    }
                }
            }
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

    private void remember(KeyVersion version) {
        Key key = version.key();
        VersionList extended = known(key).with(List.of(version));
        lists.offer(key, extended, bytesOf(key, extended));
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
