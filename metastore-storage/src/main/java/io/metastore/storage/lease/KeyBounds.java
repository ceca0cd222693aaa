package io.metastore.storage.lease;

import io.metastore.storage.mvcc.Key;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches, for recently checked leases, two keys that enclose all stored keys of the lease. A cursor that looks for the
 * first or last key must skip the deletion markers of all keys that the lease ever had.
 *
 * <p>A written batch widens the bounds, and only a new load narrows them. A load adds its entry before it reads, so each
 * batch is either visible to the load or widens the entry. Thread-safe, and bounded in bytes.
 */
final class KeyBounds {
    private static final long MAX_BYTES = 2 << 20;
    private static final int ENTRY_BYTES = 192;

    private static final class Entry {
        List<Key> ends = List.of();
        boolean loaded;

        long bytes() {
            return ENTRY_BYTES + ends.stream().mapToLong(Key::length).sum();
        }
    }

    /** The least recently used first. */
    private final Map<Long, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    private long bytes;

    /** The lowest and the highest of these keys and of those that a batch attaches; empty if there are none. */
    static List<Key> enclosing(List<Key> keys, Map<Key, Boolean> changes) {
        List<Key> all = new ArrayList<>(keys);
        changes.forEach((key, isAttached) -> {
            if (isAttached) {
                all.add(key);
            }
        });
        return all.isEmpty() ? List.of() : List.of(Collections.min(all), Collections.max(all));
    }

    /** Returns null on a miss, and an empty list for a lease without keys. */
    synchronized @Nullable List<Key> get(long lease) {
        Entry entry = entries.get(lease);
        return entry != null && entry.loaded ? entry.ends : null;
    }

    /** Reads the first and last stored key without holding the lock, and caches and returns them. */
    List<Key> load(long lease, Supplier<List<Key>> storedEnds) {
        Entry entry = new Entry();
        synchronized (this) {
            remove(lease);
            entries.put(lease, entry);
            bytes += entry.bytes();
        }
        List<Key> ends = storedEnds.get();
        synchronized (this) {
            if (entries.get(lease) == entry) {
                List<Key> both = new ArrayList<>(ends);
                both.addAll(entry.ends);
                entry.loaded = true;
                set(entry, enclosing(both, Map.of()));
            }
        }
        return ends;
    }

    /** Call it after the engine has the changes. */
    synchronized void widen(long lease, Map<Key, Boolean> changes) {
        Entry entry = entries.get(lease);
        if (entry != null) {
            set(entry, enclosing(entry.ends, changes));
        }
    }

    synchronized void remove(long lease) {
        Entry entry = entries.remove(lease);
        bytes -= entry == null ? 0 : entry.bytes();
    }

    synchronized void clear() {
        entries.clear();
        bytes = 0;
    }

    private void set(Entry entry, List<Key> ends) {
        bytes -= entry.bytes();
        entry.ends = ends;
        bytes += entry.bytes();
        for (Iterator<Entry> oldest = entries.values().iterator(); bytes > MAX_BYTES; oldest.remove()) {
            bytes -= oldest.next().bytes();
        }
    }
}
