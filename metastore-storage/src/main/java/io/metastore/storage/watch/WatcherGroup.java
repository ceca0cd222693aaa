package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import java.util.ArrayList;
import java.util.List;

/**
 * The synced watchers of one event loop that have the same range and options, and their matching events in the current
 * batch. Confined to that event loop.
 */
final class WatcherGroup {
    private final WatchFilter filter;
    private final boolean singleKey;
    private final ArrayList<Watcher> watchers = new ArrayList<>(1);
    private List<WatchEvent> matched = List.of();

    WatcherGroup(WatchFilter filter) {
        this.filter = filter;
        this.singleKey = filter.range().isSingleKey();
    }

    WatchFilter filter() {
        return filter;
    }

    boolean isSingleKey() {
        return singleKey;
    }

    boolean isEmpty() {
        return watchers.isEmpty();
    }

    int size() {
        return watchers.size();
    }

    Watcher watcher(int slot) {
        return watchers.get(slot);
    }

    void add(Watcher watcher) {
        watcher.setSlot(watchers.size());
        watchers.add(watcher);
    }

    void remove(Watcher watcher) {
        assert watchers.get(watcher.slot()) == watcher;
        Watcher last = watchers.removeLast();
        if (last != watcher) {
            watchers.set(watcher.slot(), last);
            last.setSlot(watcher.slot());
        }
    }

    /**
     * Adds the event if it passes the filters. Returns true for the first match of the batch.
     */
    boolean match(WatchEvent event) {
        Change change = event.change();
        if (!filter.kindIncluded(change)) {
            return false;
        }
        boolean first = matched.isEmpty();
        if (first) {
            matched = new ArrayList<>();
        }
        matched.add(event);
        return first;
    }

    List<WatchEvent> takeMatched() {
        List<WatchEvent> events = matched;
        matched = List.of();
        return events;
    }
}
