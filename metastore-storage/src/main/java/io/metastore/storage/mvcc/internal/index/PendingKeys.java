package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The versions of each key in the open batch, newest first. Owned by the apply thread.
 */
public final class PendingKeys {

    /** A version in the open batch, the one before it there, and whether the key was alive before the batch. */
    public record Version(KeyVersion head, @Nullable Version older, boolean wasAlive) {}

    /** A map's table never shrinks, and each batch clears it. Few batches have more keys than this. */
    private static final int MAX_KEPT = 1 << 9;

    // In the order of the changes, because a memtable takes the sorted keys of a range much faster.
    private Map<Key, Version> versions = new LinkedHashMap<>();
    // Built on the batch's first range read.
    private @Nullable NavigableMap<Key, Version> sorted;

    public @Nullable Version newest(Key key) {
        return versions.get(key);
    }

    /**
     * Adds the newest version of its key.
     *
     * @param committed the newest version before the batch, if the key has not changed in it yet
     */
    public void add(KeyVersion head, @Nullable KeyVersion committed) {
        Version older = versions.get(head.key());
        boolean wasAlive = older != null ? older.wasAlive : committed != null && !committed.isTombstone();
        Version version = new Version(head, older, wasAlive);
        versions.put(head.key(), version);
        if (sorted != null) {
            sorted.put(head.key(), version);
        }
    }

    public boolean isEmpty() {
        return versions.isEmpty();
    }

    /** The newest version of each key. */
    public List<KeyVersion> heads() {
        List<KeyVersion> heads = new ArrayList<>(versions.size());
        for (Version version : versions.values()) {
            heads.add(version.head());
        }
        return heads;
    }

    public Collection<Version> all() {
        return versions.values();
    }

    public NavigableMap<Key, Version> in(KeyRange range) {
        if (versions.isEmpty() || range.isEmpty()) {
            return Collections.emptyNavigableMap();
        }
        if (sorted == null) {
            sorted = new TreeMap<>(versions);
        }
        return range.end() == null
                ? sorted.tailMap(range.start(), true)
                : sorted.subMap(range.start(), true, range.end(), false);
    }

    public void clear() {
        if (versions.size() > MAX_KEPT) {
            versions = new LinkedHashMap<>();
        } else {
            versions.clear();
        }
        sorted = null;
    }
}
