package io.metastore.storage.lease;

import io.metastore.storage.mvcc.Key;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Iterates over a lease's keys in order, a page at a time. The caller may detach the keys that it has received. */
final class AttachedKeys implements Iterator<Key> {
    /** Reads the stored keys. */
    interface Pages {
        List<Key> after(@Nullable Key key);
    }

    private final Pages pages;
    private final NavigableMap<Key, Boolean> changes;
    private Iterator<Key> page = Collections.emptyIterator();
    private @Nullable Key lastStored;
    private boolean morePages = true;

    /** @param changes for each key with a change that is not stored yet, whether it is attached */
    AttachedKeys(Pages pages, Map<Key, Boolean> changes) {
        this.pages = pages;
        this.changes = new TreeMap<>(changes);
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && morePages) {
            List<Key> stored = pages.after(lastStored);
            morePages = LeaseKeys.isFull(stored);
            lastStored = morePages ? stored.getLast() : null;
            Map<Key, Boolean> due = lastStored == null ? changes : changes.headMap(lastStored, true);
            page = due.isEmpty() ? stored.iterator() : merge(stored, due);
            due.clear();
        }
        return page.hasNext();
    }

    @Override
    public Key next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return page.next();
    }

    private static Iterator<Key> merge(List<Key> stored, Map<Key, Boolean> changes) {
        TreeSet<Key> keys = new TreeSet<>(stored);
        changes.forEach((key, attached) -> {
            if (attached) {
                keys.add(key);
            } else {
                keys.remove(key);
            }
        });
        return keys.iterator();
    }
}
