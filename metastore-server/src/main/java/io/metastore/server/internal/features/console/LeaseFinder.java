package io.metastore.server.internal.features.console;

import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;

/** Finds the leases that a user may see, from the leases or from the readable keys, whichever takes less work. */
final class LeaseFinder {
    /** The assumed cost of probing one lease for one range, in scanned keys. */
    private static final long PROBE_COST = 10;

    private static final Pattern WHOLE_ID = Pattern.compile("[0-9a-f]{16}");

    private final Lessor lessor;
    private final MvccStore store;

    LeaseFinder(Lessor lessor, MvccStore store) {
        this.lessor = lessor;
        this.store = store;
    }

    /** The lowest IDs at or above {@code from}, in unsigned order, whose 16 lower-case hex digits contain the text. */
    List<Long> find(long from, String text, int limit, Viewer viewer) {
        LowestIds page = new LowestIds(from, text, limit);
        List<KeyRange> ranges = viewer.readableRanges();
        if (WHOLE_ID.matcher(text).matches()) {
            page.offer(
                    HexFormat.fromHexDigitsToLong(text),
                    id -> viewer.isAdmin() || ranges.stream().anyMatch(range -> hasKeyIn(id, range)));
        } else if (viewer.isAdmin()) {
            offerLeases(page, id -> true);
        } else if (viewer.readableKeyCount(store) > PROBE_COST * lessor.size() * ranges.size()) {
            offerLeases(page, id -> ranges.stream().anyMatch(range -> hasKeyIn(id, range)));
        } else {
            ranges.forEach(range -> offerLeasesOfKeys(page, range));
        }
        return List.copyOf(page.ids);
    }

    private void offerLeases(LowestIds page, LongPredicate visible) {
        lessor.all().forEach(lease -> page.offer(lease.id(), visible));
    }

    private void offerLeasesOfKeys(LowestIds page, KeyRange range) {
        store.read(view -> view.forEachMetadata(range, head -> {
            page.offer(head.lease(), id -> id != Lease.NONE);
            return true;
        }));
    }

    private boolean hasKeyIn(long id, KeyRange range) {
        Key start = range.start();
        return lessor.isAttached(id, start)
                || lessor.pageOf(id, start, 1, Long.MAX_VALUE).stream().anyMatch(range::contains);
    }

    private static final class LowestIds {
        private final TreeSet<Long> ids = new TreeSet<>(Long::compareUnsigned);
        private final long from;
        private final String text;
        private final int limit;

        LowestIds(long from, String text, int limit) {
            this.text = text;
            this.from = from;
            this.limit = limit;
        }

        /** Tests {@code visible} only if the ID would enter the page. */
        void offer(long id, LongPredicate visible) {
            boolean fits = ids.size() < limit || Long.compareUnsigned(id, ids.last()) < 0;
            if (fits
                    && Long.compareUnsigned(id, from) >= 0
                    && (text.isEmpty() || HexFormat.of().toHexDigits(id).contains(text))
                    && visible.test(id)) {
                ids.add(id);
                if (ids.size() > limit) {
                    ids.pollLast();
                }
            }
        }
    }
}
