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
    public record Entry(KeyVersion version, @Nullable Entry older, boolean wasAlive) {}

    /** A map's table never shrinks, and each batch clears it. Few batches have more keys than this. */
    private static final int MAX_KEPT = 1 << 9;

    // In the order of the changes, because a memtable takes the sorted keys of a range much faster.
    private Map<Key, Entry> entries = new LinkedHashMap<>();
    // Built on the batch's first range read.
    private @Nullable NavigableMap<Key, Entry> sorted;

    public @Nullable Entry newest(Key key) {
        return entries.get(key);
    }

    /**
     * Adds the newest version of its key.
     *
     * @param committed the newest version before the batch, if the key has not changed in it yet
     */
    public void add(KeyVersion version, @Nullable KeyVersion committed) {
        Entry older = entries.get(version.key());
        boolean wasAlive = older != null ? older.wasAlive : committed != null && !committed.isTombstone();
        Entry entry = new Entry(version, older, wasAlive);
        entries.put(version.key(), entry);
        if (sorted != null) {
            sorted.put(version.key(), entry);
        }
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /** The newest version of each key. */
    public List<KeyVersion> versions() {
        List<KeyVersion> versions = new ArrayList<>(entries.size());
        for (Entry entry : entries.values()) {
            versions.add(entry.version());
        }
        return versions;
    }

    public Collection<Entry> all() {
        return entries.values();
    }

    public NavigableMap<Key, Entry> in(KeyRange range) {
        if (entries.isEmpty() || range.isEmpty()) {
            return Collections.emptyNavigableMap();
        }
        if (sorted == null) {
            sorted = new TreeMap<>(entries);
        }
        return range.end() == null
                ? sorted.tailMap(range.start(), true)
                : sorted.subMap(range.start(), true, range.end(), false);
    }

    public void clear() {
        if (entries.size() > MAX_KEPT) {
            entries = new LinkedHashMap<>();
        } else {
            entries.clear();
        }
        sorted = null;
    }
}
