package io.metastore.storage.mvcc.internal.count;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Remembers how many keys remained after the most recent pages of paged lists. Every page reports the count of the
 * whole rest of its range, and at an old revision {@link KeyCounts} may have to scan for that. A later page of the list
 * therefore counts only the keys since an earlier page, and subtracts them.
 *
 * <p>The count at a published revision never changes, so only a snapshot restore invalidates an entry. Bounded in
 * bytes; thread-safe.
 */
public final class PageCounts {
    private static final int MAX_BYTES = 1 << 20;
    private static final int ENTRY_BYTES = 200;

    /** The rest of a list: {@code near} is the bound that advances with each page, and {@code far} the one that stays. */
    private record Rest(
            long revision,
            boolean reverse,
            @Nullable Key far,
            @Nullable Key near) {
        private static final Comparator<@Nullable Key> BOUNDS = Comparator.nullsLast(Comparator.<Key>naturalOrder());
        static final Comparator<Rest> BY_LIST = Comparator.comparingLong(Rest::revision)
                .thenComparing(Rest::reverse)
                .thenComparing((left, right) -> BOUNDS.compare(left.far, right.far));
        static final Comparator<Rest> BY_POSITION =
                BY_LIST.thenComparing((left, right) -> BOUNDS.compare(left.near, right.near));

        static Rest of(long revision, boolean reverse, KeyRange range) {
            return reverse
                    ? new Rest(revision, true, range.start(), range.end())
                    : new Rest(revision, false, range.end(), range.start());
        }

        long bytes() {
            return (long) ENTRY_BYTES + (far == null ? 0 : far.length()) + (near == null ? 0 : near.length());
        }
    }

    private record Counted(KeyRange range, long keys) {}

    // Guarded by this.
    private final NavigableMap<Rest, Counted> counts = new TreeMap<>(Rest.BY_POSITION);
    private final Queue<Rest> oldestFirst = new ArrayDeque<>();
    private long bytes;

    /**
     * Counts the rest of a list from the nearest earlier page. That need not be the previous page, because a client may
     * send its pages to several members.
     *
     * @param count counts any range at the revision
     */
    public long count(long revision, boolean reverse, KeyRange range, ToLongFunction<KeyRange> count) {
        Counted earlier = nearestBefore(Rest.of(revision, reverse, range));
        if (earlier == null) {
            return count.applyAsLong(range);
        }
        Key from = reverse ? range.end() : earlier.range.start();
        Key to = reverse ? earlier.range.end() : range.start();
        return earlier.keys - (from == null ? 0 : count.applyAsLong(new KeyRange(from, to)));
    }

    private synchronized @Nullable Counted nearestBefore(Rest rest) {
        Map.Entry<Rest, Counted> found = rest.reverse ? counts.ceilingEntry(rest) : counts.floorEntry(rest);
        return found != null && Rest.BY_LIST.compare(found.getKey(), rest) == 0 ? found.getValue() : null;
    }

    public synchronized void remember(long revision, boolean reverse, KeyRange range, long keys) {
        Rest rest = Rest.of(revision, reverse, range);
        // A key may be as long as a request, and must not evict all other lists.
        if (rest.bytes() <= MAX_BYTES / 16 && counts.putIfAbsent(rest, new Counted(range, keys)) == null) {
            oldestFirst.add(rest);
            bytes += rest.bytes();
        }
        while (bytes > MAX_BYTES) {
            Rest oldest = oldestFirst.remove();
            counts.remove(oldest);
            bytes -= oldest.bytes();
        }
    }
}
