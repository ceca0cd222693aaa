package io.metastore.storage.mvcc;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the changes of one key range without scanning the history of other keys. The {@link KeyIndex} yields the keys
 * that changed, and their version chains yield the revisions. The sorted revisions are cached, because a watcher reads
 * them in slices. Thread-safe.
 *
 * <p>A history scan is cheaper if most changes belong to the range, or if the range has more keys than the history has
 * records. A short sample of the history estimates the cost of that scan, and the search gives up at half of it. Costs
 * are measured in cursor steps over a small record.
 */
final class RangeChanges {
    private static final int BYTES_PER_STEP = 1 << 10;
    private static final int LOOKUP_COST = 4;
    private static final int SAMPLE_COST = 256;
    /** Bounds the time for which one search delays other watchers. */
    private static final int MAX_COST = 1 << 19;

    private static final int SLICE_BYTES = 1 << 20;
    private static final int REVISION_BYTES = 36;

    /** All changes of a range from one main revision to another, both inclusive, in order. */
    private record Plan(long from, long to, List<Revision> revisions) {}

    private final MvccStore store;
    private final ClockCache<KeyRange, Plan> plans;
    private final long maxRevisions;

    RangeChanges(MvccStore store, long maxBytes) {
        this.store = store;
        this.plans = new ClockCache<>(maxBytes);
        this.maxRevisions = maxBytes / 2 / REVISION_BYTES;
    }

    /**
     * Adds one slice of whole revisions to {@code found}.
     *
     * @param from a published revision above the compact revision
     * @return the revision to continue from, or {@code from} if a scan is cheaper
     */
    long read(KeyRange range, long from, int sharers, int content, List<Change> found) {
        Plan plan = plans.get(range);
        if (plan == null || from < plan.from || from > plan.to) {
            long to = store.currentRevision();
            if ((sharers - 1L) * SAMPLE_COST > to - from) {
                return from; // One sample per range would already cost more than the shared scan.
            }
            plan = search(
                    range,
                    from,
                    to,
                    Math.min(MAX_COST, scanCost(range, from, to) / 2 / sharers),
                    maxRevisions / sharers);
            // A compaction or restore during the search may have hidden changes.
            if (plan == null || from <= store.compactedRevision() || !store.isStill(content)) {
                return from;
            }
            Key end = range.end();
            plans.put(
                    range,
                    plan,
                    (long) REVISION_BYTES * plan.revisions.size()
                            + range.start().length()
                            + (end == null ? 0 : end.length()));
        }
        int position = Collections.binarySearch(plan.revisions, new Revision(from, 0));
        long main = 0;
        long bytes = 0;
        for (Revision revision :
                plan.revisions.subList(position < 0 ? -position - 1 : position, plan.revisions.size())) {
            if (bytes >= SLICE_BYTES && revision.main() != main) {
                return revision.main();
            }
            main = revision.main();
            byte[] stored = store.values().read(revision);
            Head head = HeadRecord.decodeWhole(null, stored, 0, stored.length);
            found.add(new Change(
                    revision,
                    head.isTombstone(),
                    head.key(),
                    head.keyValue(),
                    head.record().superseded()));
            bytes += RangeReader.ENTRY_BYTES
                    + head.keyValueLength()
                    + head.record().supersededBytes();
        }
        return plan.to + 1;
    }

    long bytes() {
        return plans.bytes();
    }

    /** Estimates the cost of a scan. Returns 0 if the scan is short or would mostly read wanted changes. */
    private long scanCost(KeyRange range, long from, long to) {
        long cost = 0;
        long useful = 0;
        try (HistoryCursor cursor = store.history().walk(from, 0, to)) {
            while (cursor.next()) {
                Change change = cursor.change();
                int steps = 1 + change.keyValue().length / BYTES_PER_STEP;
                cost += steps;
                useful += range.contains(change.key()) ? steps : 0;
                if (cost >= SAMPLE_COST) {
                    return 4 * useful > cost ? 0 : cost * (to - from + 1) / (cursor.main() - from + 1);
                }
            }
        }
        return 0;
    }

    /** Returns null if the search exceeds one of its limits. */
    private @Nullable Plan search(KeyRange range, long from, long to, long maxCost, long maxFound) {
        if (maxCost == 0) {
            return null;
        }
        List<Revision> revisions = new ArrayList<>();
        long cost = 0;
        IndexCursor cursor = new IndexCursor(store, range, false, from - 1, true);
        for (Head newest = cursor.next(); newest != null; newest = cursor.next()) {
            RecordHeader change = newest.record();
            while (true) {
                store.checkSettled();
                if (++cost > maxCost || revisions.size() > maxFound) {
                    return null;
                }
                if (change.main() >= from && change.main() <= to) {
                    revisions.add(change.revision());
                }
                if (change.supersededMain() < from) {
                    break;
                }
                byte[] stored = store.values().read(change.superseded());
                change = RecordHeader.decode(stored, stored.length);
                cost += LOOKUP_COST + stored.length / BYTES_PER_STEP;
            }
        }
        Collections.sort(revisions);
        return new Plan(from, to, revisions);
    }
}
