package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.count.BlockCopy;
import io.metastore.storage.mvcc.internal.count.KeyCounts;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.txn.PublishedView;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import io.metastore.storage.mvcc.internal.txn.VersionSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Presents the key space as a tree. A listing seeks past each child's subtree and takes its key count from {@link
 * KeyCounts}, so it reads a bounded number of live keys per child. Thread-safe; may block on disk I/O.
 */
public final class KeyBrowser {
    /** The size of a range with more keys is estimated. */
    private static final int MAX_MEASURED_KEYS = 256;

    private static final int SAMPLED_BLOCKS = 16;
    private static final int SAMPLES_PER_BLOCK = 16;
    /** A page ends early once its names reach this total size. */
    private static final int PAGE_NAME_BYTES = 1 << 20;

    private static final int MAX_SCANNED_KEYS = 10_000;

    /**
     * A key, or a prefix that ends with the delimiter.
     *
     * @param bytes the encoded size of the current versions: keys, values and metadata
     * @param bytesExact false if {@code bytes} is extrapolated from a sample
     * @param createRevision 0 for a prefix
     * @param lease 0 for a prefix, and for a key without a lease
     */
    public record Child(
            Key name, boolean isPrefix, long keys, long bytes, boolean bytesExact, long createRevision, long lease) {}

    /**
     * Children in key order, at one revision.
     *
     * @param next the start of the next page; null on the last one
     */
    public record Page(List<Child> children, @Nullable Key next) {}

    /**
     * One step of a search.
     *
     * @param scanned the number of keys that were tested
     * @param next the start of the next step; null after the last one
     */
    public record Matches(
            List<Key> keys, int scanned, @Nullable Key next) {}

    private final StoreState state;

    public KeyBrowser(MvccStore store) {
        this.state = store.state();
    }

    /**
     * Lists the children of a prefix.
     *
     * @param delimiter empty for a flat list
     * @param from empty, or the previous page's {@link Page#next}
     * @param visible sorted, disjoint ranges; other keys contribute no name, count or size
     */
    public Page list(Key prefix, Key delimiter, Key from, int limit, List<KeyRange> visible) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit must be positive: " + limit);
        }
        List<KeyRange> level = intersect(visible, KeyRange.ofPrefix(prefix));
        return ReadTxn.run(state, txn -> {
            PublishedView view = new PublishedView(txn, txn.revision());
            List<Child> children = new ArrayList<>();
            long nameBytes = 0;
            KeyVersion version = seek(view, level, from);
            while (version != null) {
                Key subtree = subtreeOf(version.key(), prefix.length(), delimiter);
                Child child = subtree == null
                        ? new Child(
                                version.key(),
                                false,
                                1,
                                version.keyValueLength(),
                                true,
                                version.createRevision(),
                                version.lease())
                        : measure(txn, view, subtree, level);
                children.add(child);
                nameBytes += child.name().length();
                Key end = subtree == null
                        ? version.key().successor()
                        : KeyRange.ofPrefix(subtree).end();
                version = end == null ? null : seek(view, level, end);
                if (version != null && (children.size() == limit || nameBytes >= PAGE_NAME_BYTES)) {
                    return new Page(children, shortestSeparator(child.name(), version.key()));
                }
            }
            return new Page(children, null);
        });
    }

    /**
     * Finds current keys under a prefix by name. One call tests a bounded number of keys, so it can return no match before
     * the search is complete.
     *
     * @param from empty, or the previous step's {@link Matches#next}
     * @param visible sorted, disjoint ranges; other keys affect neither the matches, the count nor the cursor
     */
    public Matches search(Key prefix, Predicate<Key> filter, Key from, int limit, List<KeyRange> visible) {
        List<KeyRange> ranges = intersect(intersect(visible, KeyRange.ofPrefix(prefix)), new KeyRange(from, null));
        return ReadTxn.run(state, txn -> {
            PublishedView view = new PublishedView(txn, txn.revision());
            SearchStep step = new SearchStep(from, limit);
            for (KeyRange range : ranges) {
                VersionSource.Versions versions = view.versions(range, false);
                for (KeyVersion version = versions.next(); version != null; version = versions.next()) {
                    Key key = version.key();
                    if (step.isFull()) {
                        return step.endBefore(key);
                    }
                    step.add(key, filter.test(key));
                }
            }
            return step.last();
        });
    }

    /** Like {@link #search}, for deleted keys whose last value has not been compacted. */
    public Matches searchDeleted(Key prefix, Predicate<Key> filter, Key from, int limit, List<KeyRange> visible) {
        List<KeyRange> ranges = intersect(intersect(visible, KeyRange.ofPrefix(prefix)), new KeyRange(from, null));
        return ReadTxn.run(state, txn -> {
            SearchStep step = new SearchStep(from, limit);
            for (KeyRange range : ranges) {
                try (CurrentKeys.Scan scan = txn.keys().scan(range, false)) {
                    while (scan.next()) {
                        txn.abortIfRestorePending();
                        Key key = scan.key();
                        if (step.isFull()) {
                            return step.endBefore(key);
                        }
                        RecordHeader record = scan.record();
                        boolean readable = record.main() > txn.compactedRevision() && record.main() <= txn.revision();
                        step.add(key, record.tombstone() && readable && filter.test(key));
                    }
                }
            }
            return step.last();
        });
    }

    /**
     * The revision of the deletion that left the key absent at a revision; 0 if the key was live then, or no deletion is known.
     *
     * @param upTo 0 for the current revision
     */
    public long deletionRevision(Key key, long upTo) {
        return ReadTxn.run(state, txn -> {
            long revision = upTo > 0 ? Math.min(upTo, txn.revision()) : txn.revision();
            KeyVersion newest = txn.keys().newestMetadata(key);
            return newest == null || !txn.dependOn(revision) || txn.versions().isAliveAt(newest, revision, null)
                    ? 0
                    : txn.versions().lastChangeUpTo(newest, revision);
        });
    }

    /** The revision of the key's current version; 0 if it has none. */
    public long modRevision(Key key) {
        return ReadTxn.run(state, txn -> {
            KeyVersion version = new PublishedView(txn, txn.revision()).metadata(key);
            return version == null ? 0 : version.modRevision();
        });
    }

    /** Collects the matches of one step, and bounds its work. */
    private static final class SearchStep {
        private final List<Key> matches = new ArrayList<>();
        private final int limit;
        private int scanned;
        private long nameBytes;
        private Key previous;

        SearchStep(Key from, int limit) {
            if (limit < 1) {
                throw new IllegalArgumentException("limit must be positive: " + limit);
            }
            this.previous = from;
            this.limit = limit;
        }

        boolean isFull() {
            return matches.size() == limit || scanned == MAX_SCANNED_KEYS || nameBytes >= PAGE_NAME_BYTES;
        }

        void add(Key key, boolean isMatch) {
            if (isMatch) {
                matches.add(key);
            }
            scanned++;
            nameBytes += key.length();
            previous = key;
        }

        Matches endBefore(Key key) {
            return new Matches(matches, scanned, shortestSeparator(previous, key));
        }

        Matches last() {
            return new Matches(matches, scanned, null);
        }
    }

    private static @Nullable KeyVersion seek(PublishedView view, List<KeyRange> ranges, Key from) {
        for (KeyRange range : intersect(ranges, new KeyRange(from, null))) {
            KeyVersion version = view.versions(range, false).next();
            if (version != null) {
                return version;
            }
        }
        return null;
    }

    private static Child measure(ReadTxn txn, PublishedView view, Key prefix, List<KeyRange> visible) {
        long keys = 0;
        long bytes = 0;
        boolean exact = true;
        for (KeyRange range : intersect(visible, KeyRange.ofPrefix(prefix))) {
            VersionSource.Versions versions = view.versions(range, false);
            LongSummaryStatistics sizes = new LongSummaryStatistics();
            KeyVersion version = versions.next();
            for (; version != null && sizes.getCount() < MAX_MEASURED_KEYS; version = versions.next()) {
                sizes.accept(version.keyValueLength());
            }
            keys += sizes.getCount();
            bytes += sizes.getSum();
            if (version != null) {
                KeyRange rest = new KeyRange(version.key(), range.end());
                long count = view.count(rest);
                keys += count;
                bytes += Math.round(count * sampleMeanSize(txn, rest, sizes.getAverage()));
                exact = false;
            }
        }
        return new Child(prefix, true, keys, bytes, exact, 0, 0);
    }

    /** Samples evenly spaced blocks. Returns {@code fallback} if it finds only tombstones. */
    private static double sampleMeanSize(ReadTxn txn, KeyRange range, double fallback) {
        BlockCopy blocks = txn.copyCounts(range);
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        int stride = 1 + blocks.size() / SAMPLED_BLOCKS;
        for (int block = stride / 2; block < blocks.size(); block += stride) {
            KeyRange part = range.intersect(new KeyRange(blocks.start(block), blocks.end(block)));
            if (part.isEmpty()) {
                continue;
            }
            try (CurrentKeys.Scan scan = txn.keys().scan(part, false)) {
                for (int i = 0; i < SAMPLES_PER_BLOCK && scan.next(); i++) {
                    txn.abortIfRestorePending();
                    RecordHeader record = scan.record();
                    if (!record.tombstone()) {
                        sizes.accept(record.keyValueBytes());
                    }
                }
            }
        }
        return sizes.getCount() == 0 ? fallback : sizes.getAverage();
    }

    /** The key up to and including the first delimiter at or after {@code offset}; null if there is none. */
    private static @Nullable Key subtreeOf(Key key, int offset, Key delimiter) {
        int length = delimiter.length();
        for (int end = offset + length; length > 0 && end <= key.length(); end++) {
            if (Arrays.equals(key.bytes(), end - length, end, delimiter.bytes(), 0, length)) {
                return Key.of(Arrays.copyOf(key.bytes(), end));
            }
        }
        return null;
    }

    /** The shortest prefix of {@code next} that sorts after {@code previous}. */
    private static Key shortestSeparator(Key previous, Key next) {
        return Key.of(Arrays.copyOf(next.bytes(), Arrays.mismatch(previous.bytes(), next.bytes()) + 1));
    }

    private static List<KeyRange> intersect(List<KeyRange> ranges, KeyRange bounds) {
        return ranges.stream()
                .map(bounds::intersect)
                .filter(range -> !range.isEmpty())
                .toList();
    }
}
