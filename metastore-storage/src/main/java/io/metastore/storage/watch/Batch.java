package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.StoredChanges;
import java.util.ArrayList;
import java.util.List;

/**
 * A published batch for the watchers' event loops: the changes after {@code from} up to {@code to}. A gap
 * {@linkplain #serves serves} few watchers or none, and the others must read its changes from the store.
 *
 * @param events all changes; a gap may have none instead
 * @param gap for a gap, ranges that contain all changed keys; otherwise empty
 * @param previousFit whether the previous values of the events fit the heap too
 */
record Batch(long from, long to, List<WatchEvent> events, int weight, List<KeyRange> gap, boolean previousFit) {
    /** The heap for an event on its way to a watcher, in addition to its KeyValue and the encoding of that. */
    private static final int EVENT_BYTES = 300;

    private static final int PAGE_BYTES = 256 << 10;

    static Batch of(long from, long to, List<Change> changes) {
        List<WatchEvent> events = new ArrayList<>(changes.size());
        long weight = 0;
        for (Change change : changes) {
            WatchEvent event = new WatchEvent(change);
            assert event.revision() <= to : "revision " + event.revision() + " in a batch up to " + to;
            assert events.isEmpty() || events.getLast().revision() <= event.revision()
                    : "revision " + event.revision() + " follows a later one";
            events.add(event);
            weight += event.weight();
        }
        return new Batch(from, to, events, (int) Math.min(weight, Integer.MAX_VALUE), List.of(), true);
    }

    static Batch gap(long from, long to, List<KeyRange> changed) {
        return new Batch(from, to, List.of(), 0, changed, false);
    }

    /** The gap of a large batch. It has the batch's events if those fit in {@code maxBytes}. */
    static Batch ofStored(long from, long to, StoredChanges stored, WatchHistory history, long maxBytes) {
        Batch empty = gap(from, to, stored.bounds());
        List<Change> changes = new ArrayList<>();
        long[] bytes = {(long) EVENT_BYTES * stored.size()};
        long[] previousBytes = {0};
        Revision end = new Revision(to + 1, 0);
        try {
            for (Revision at = new Revision(from + 1, 0); bytes[0] <= maxBytes && !at.equals(end); ) {
                at = history.changesBetween(at, end, Integer.MAX_VALUE, PAGE_BYTES, (change, previous) -> {
                    changes.add(change);
                    bytes[0] += 2L * change.keyValue().length;
                    previousBytes[0] += previous;
                });
            }
        } catch (CompactedException compacted) {
            return empty; // catch-up cancels the watchers
        }
        if (bytes[0] > maxBytes) {
            return empty;
        }
        Batch all = of(from, to, changes);
        return new Batch(from, to, all.events, all.weight, stored.bounds(), bytes[0] + previousBytes[0] <= maxBytes);
    }

    boolean isGap() {
        return !gap.isEmpty();
    }

    /** Whether the group takes its events from this batch. Ranges may overlap, so a gap's matches for them have no bound. */
    boolean serves(WatcherGroup group) {
        return !isGap()
                || (!events.isEmpty()
                        && group.isSingleKey()
                        && (previousFit || !group.filter().prevKv()));
    }

    /** Whether the group may have events that it must read from the store. */
    boolean bypasses(WatcherGroup group) {
        return !serves(group)
                && gap.stream()
                        .anyMatch(range ->
                                !range.intersect(group.filter().range()).isEmpty());
    }
}
