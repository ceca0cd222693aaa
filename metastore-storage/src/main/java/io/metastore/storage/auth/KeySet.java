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

    List<KeyRange> ranges() {
        return List.copyOf(byStart.values());
    }

    /** Whether the set covers the whole range. For an empty range, it must contain the start key. */
    boolean contains(KeyRange range) {
        Map.Entry<Key, KeyRange> candidate = byStart.floorEntry(range.start());
        if (candidate == null || !candidate.getValue().contains(range.start())) {
            return false;
        }
        Key end = candidate.getValue().end();
        Key rangeEnd = range.end();
        return end == null || (rangeEnd != null && rangeEnd.compareTo(end) <= 0);
    }
}
