package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.internal.cache.ClockCache;
import io.metastore.storage.mvcc.internal.index.KeyIndex;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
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
public final class RangeChanges {
    private static final int BYTES_PER_STEP = 1 << 10;
    private static final int LOOKUP_COST = 4;
    private static final int SAMPLE_COST = 256;
    /** Bounds the time for which one search delays other watchers. */
    private static final int MAX_COST = 1 << 19;

    private static final int SLICE_BYTES = 1 << 20;
    private static final int MAX_SLICE_BYTES = 4 << 20;
    private static final int REVISION_BYTES = 36;

    private final ReadTxn txn;
    private final ClockCache<KeyRange, ChangePlan> plans;
    private final long maxRevisions;

    public RangeChanges(ReadTxn txn) {
        this.txn = txn;
        this.plans = txn.plans();
        this.maxRevisions = plans.maxBytes() / 2 / REVISION_BYTES;
    }

    /**
     * Adds one slice of whole revisions to {@code found}.
     *
     * @param from a published revision; the transaction must depend on the one before it
     * @return the revision to continue from, or {@code from} if a scan is cheaper
     */
    public long read(KeyRange range, long from, int sharers, List<Change> found) {
        ChangePlan plan = plans.get(range);
        if (plan == null || from < plan.from() || from > plan.to()) {
            long to = txn.revision();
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
            if (plan == null || !txn.isValid()) {
                return from;
            }
            Key end = range.end();
            plans.put(
                    range,
                    plan,
                    (long) REVISION_BYTES * plan.revisions().size()
                            + range.start().length()
                            + (end == null ? 0 : end.length()));
        }
        int position = Collections.binarySearch(plan.revisions(), new Revision(from, 0));
        long main = 0;
        long bytes = 0;
        for (Revision revision : plan.revisions()
                .subList(
                        position < 0 ? -position - 1 : position,
                        plan.revisions().size())) {
            if (bytes >= SLICE_BYTES && revision.main() != main) {
                return revision.main();
            }
            if (bytes >= MAX_SLICE_BYTES) {
                found.removeIf(change -> change.revision().main() == revision.main());
                return main; // only a scan can read a revision in parts
            }
            main = revision.main();
            byte[] stored = txn.values().read(revision);
            KeyVersion version = CurrentRecord.decodeWhole(null, stored, 0, stored.length);
            found.add(new Change(
                    revision,
                    version.isTombstone(),
                    version.key(),
                    version.keyValue(),
                    version.record().superseded()));
            bytes += RangeReader.ENTRY_BYTES
                    + version.keyValueLength()
                    + version.record().supersededBytes();
        }
        return plan.to() + 1;
    }

    /** Estimates the cost of a scan. Returns 0 if the scan is short or would mostly read wanted changes. */
    private long scanCost(KeyRange range, long from, long to) {
        long cost = 0;
        long useful = 0;
        try (HistoryCursor cursor = txn.history().walk(from, 0, to)) {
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
    private @Nullable ChangePlan search(KeyRange range, long from, long to, long maxCost, long maxFound) {
        if (maxCost == 0) {
            return null;
        }
        List<Revision> revisions = new ArrayList<>();
        long cost = 0;
        IndexCursor cursor = new IndexCursor(txn, range, false, from - 1, true);
        for (KeyVersion newest = cursor.next(); newest != null; newest = cursor.next()) {
            RecordHeader change = newest.record();
            while (true) {
                txn.abortIfRestorePending();
                if (++cost > maxCost || revisions.size() > maxFound) {
                    return null;
                }
                if (change.main() >= from && change.main() <= to) {
                    revisions.add(change.revision());
                }
                if (change.supersededMain() < from) {
                    break;
                }
                byte[] stored = txn.values().read(change.superseded());
                change = RecordHeader.decode(stored, stored.length);
                cost += LOOKUP_COST + stored.length / BYTES_PER_STEP;
            }
        }
        Collections.sort(revisions);
        return new ChangePlan(from, to, revisions);
    }
}
