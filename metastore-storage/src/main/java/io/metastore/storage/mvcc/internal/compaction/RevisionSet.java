package io.metastore.storage.mvcc.internal.compaction;

import io.metastore.storage.mvcc.Revision;
import java.util.HashMap;
import java.util.Map;

/** A set of revisions, as bitmaps of 64 neighbours each. Not thread-safe. */
final class RevisionSet {
    private static final int BITMAP_BYTES = 96;

    /** A sub-revision below this shares a bitmap across 64 revisions. Higher ones share one within their revision. */
    private static final int FEW_CHANGES = 8;

    private final Map<Revision, Long> bitmaps = new HashMap<>();

    void add(long main, long sub) {
        bitmaps.merge(bitmapOf(main, sub), bitOf(main, sub), (a, b) -> a | b);
    }

    boolean contains(long main, long sub) {
        return (bitmaps.getOrDefault(bitmapOf(main, sub), 0L) & bitOf(main, sub)) != 0;
    }

    long bytes() {
        return (long) BITMAP_BYTES * bitmaps.size();
    }

    private static Revision bitmapOf(long main, long sub) {
        return sub < FEW_CHANGES
                ? new Revision(main / Long.SIZE, sub)
                : new Revision(main, FEW_CHANGES + sub / Long.SIZE);
    }

    private static long bitOf(long main, long sub) {
        return 1L << ((sub < FEW_CHANGES ? main : sub) % Long.SIZE);
    }
}
