package io.metastore.storage.auth;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A set of key intervals. Overlapping and adjacent intervals are merged, so any covered range lies
 * in one interval.
 */
final class KeySet {
    private final NavigableMap<Key, KeyRange> byStart = new TreeMap<>();

    KeySet(List<KeyRange> ranges) {
        List<KeyRange> sorted = new ArrayList<>(ranges);
        sorted.sort(Comparator.comparing(KeyRange::start));
        for (KeyRange range : sorted) {
            Map.Entry<Key, KeyRange> last = byStart.lastEntry();
            KeyRange joined = last == null ? null : joined(last.getValue(), range);
            if (joined == null) {
                byStart.put(range.start(), range);
            } else {
                byStart.put(joined.start(), joined);
            }
        }
    }

    boolean isEmpty() {
        return byStart.isEmpty();
    }

    /** Merges two ranges, or returns null if a gap separates them. The second must not start before the first. */
    private static @Nullable KeyRange joined(KeyRange first, KeyRange second) {
        Key firstEnd = first.end();
        Key secondEnd = second.end();
        if (firstEnd == null) {
            return first;
        }
        if (firstEnd.compareTo(second.start()) < 0) {
            return null;
        }
        boolean secondEndsLater = secondEnd == null || secondEnd.compareTo(firstEnd) > 0;
        return secondEndsLater ? new KeyRange(first.start(), secondEnd) : first;
    }

    /** Returns the keys of all the sets as sorted, disjoint ranges. */
    static List<KeyRange> union(List<KeySet> sets) {
        List<KeyRange> all =
                sets.stream().flatMap(set -> set.byStart.values().stream()).toList();
        return List.copyOf(new KeySet(all).byStart.values());
    }

    /** Whether the sets together cover the whole range. For an empty range, one must contain the start key. */
    static boolean cover(List<KeySet> sets, KeyRange range) {
        Key rangeEnd = range.end();
        Key uncovered = range.start();
        // The sets take turns at extending the covered part, until none of them can.
        for (int turn = 0, misses = 0; misses < sets.size(); turn++) {
            Map.Entry<Key, KeyRange> candidate =
                    sets.get(turn % sets.size()).byStart.floorEntry(uncovered);
            if (candidate == null || !candidate.getValue().contains(uncovered)) {
                misses++;
                continue;
            }
            Key end = candidate.getValue().end();
            if (end == null || (rangeEnd != null && rangeEnd.compareTo(end) <= 0)) {
                return true;
            }
            uncovered = end;
            misses = 0;
        }
        return false;
    }
}
