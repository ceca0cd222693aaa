package io.metastore.storage.mvcc.internal.index;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.WouldBlockException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * An ordered in-memory index of the key ranges that clients read, bounded in bytes. It consists of disjoint
 * {@link IndexPage}s. Readers load missing pages from the {@code kv} column family, and the apply thread keeps loaded
 * pages up to date. Thread-safe; the lock is never held during I/O.
 *
 * <p>Invariant: a page in the index contains every published change of its interval. The apply thread calls
 * {@link #apply} after the engine write and before it publishes the revision. A reader registers its load before it
 * opens a cursor, so each batch is visible to the cursor, or recorded for the load, or applied to the installed page.
 */
public final class KeyIndex {
    private static final int MAX_PAGE_KEYS = 128;
    /** Bounds one load in bytes, because a key may be as long as a request. */
    private static final int LOAD_BYTES_PER_KEY = 8 << 10;
    /** Small budgets get small pages, so that they still hold several. */
    private static final int BUDGET_PER_PAGE_KEY = 8 << 10;
    /** A load stops after this many records per page key, which lets the reader skip a long run of deleted keys. */
    private static final int SCAN_FACTOR = 4;
    /** A page is dropped after this many writes per record without a read: loading it again is cheaper. */
    private static final int MAX_WRITES_PER_RECORD = 3;
    /** A load that falls further behind the apply thread is not installed. */
    private static final int MAX_MISSED_BYTES = 1 << 20;
    /** A full index admits one in this many pages, so that a scan larger than the index does not flush it. */
    private static final int ADMISSION_INTERVAL = 8;

    /** A page being read from the engine, and the changes applied in the meantime. */
    private static final class Load {
        final KeyRange range;
        final NavigableMap<Key, KeyVersion> missed = new TreeMap<>();
        long missedBytes;

        Load(KeyRange range) {
            this.range = range;
        }
    }

    private final CurrentKeys keys;
    private final History history;
    private final Runnable checkNotRestoring;
    private final long maxBytes;
    /** Pages are loaded and merged up to this many keys, and split above twice as many. */
    private final int pageKeys;

    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by lock.
    private final NavigableMap<Key, IndexPage> pages = new TreeMap<>();
    private final List<Load> loads = new ArrayList<>();
    private Key clockHand = KeyRange.ALL.start();
    private long bytes;
    private int offers;

    /**
     * Creates an empty index.
     *
     * @param checkNotRestoring throws to abort a load, because a snapshot restore waits for open cursors
     */
    public KeyIndex(CurrentKeys keys, History history, long maxBytes, Runnable checkNotRestoring) {
        this.checkNotRestoring = checkNotRestoring;
        this.keys = keys;
        this.history = history;
        this.maxBytes = maxBytes;
        this.pageKeys = maxBytes == 0 ? MAX_PAGE_KEYS : Math.clamp(maxBytes / BUDGET_PER_PAGE_KEY, 2, MAX_PAGE_KEYS);
    }

    /**
     * Returns the page at the start of a non-empty range, or at its end if {@code reverse}.
     *
     * @return null if no loaded page can serve {@code revision} there
     * @throws WouldBlockException if the index is locked and the caller may not wait
     */
    public @Nullable IndexPage find(KeyRange range, boolean reverse, long revision, boolean mayWait) {
        if (mayWait) {
            lock.lock();
        } else if (!lock.tryLock()) {
            throw WouldBlockException.INSTANCE;
        }
        try {
            IndexPage page = pageAt(range, reverse);
            if (page == null || page.floor > revision) {
                return null;
            }
            page.referenced = true;
            page.writesSinceRead = 0;
            return page;
        } finally {
            lock.unlock();
        }
    }

    /** Reads the page that {@link #find} missed. The result still has the values that the index does not keep. */
    public IndexPage load(KeyRange range, boolean reverse, long revision) {
        Load load;
        lock.lock();
        try {
            load = new Load(range.intersect(intervalAt(range, reverse)));
            loads.add(load);
        } finally {
            lock.unlock();
        }
        IndexPage page = null;
        try {
            page = read(keys.scan(load.range, reverse), load.range, reverse, revision, pageKeys);
            return page;
        } finally {
            finish(load, page, revision);
        }
    }

    /** Apply thread: updates the index with a batch that is in the engine but not yet published. */
    public void apply(List<KeyVersion> batch) {
        lock.lock();
        try {
            if (pages.isEmpty() && loads.isEmpty()) {
                return;
            }
            NavigableMap<Key, List<KeyVersion>> changesByPage = new TreeMap<>();
            int next = 0;
            while (next < batch.size()) {
                // Consecutive keys often share a page, or a gap between pages.
                Key first = batch.get(next).key();
                IndexPage page = pageOf(first);
                List<KeyVersion> changes = page == null
                        ? null
                        : changesByPage.computeIfAbsent(page.range.start(), start -> new ArrayList<>());
                KeyRange shared = page == null ? new KeyRange(first, pages.higherKey(first)) : page.range;
                do {
                    KeyVersion version = batch.get(next++);
                    if (!loads.isEmpty()) {
                        recordForLoads(version);
                    }
                    if (changes != null) {
                        changes.add(IndexPage.indexed(version, history));
                    }
                } while (next < batch.size() && shared.contains(batch.get(next).key()));
            }
            List<Key> shrunk = new ArrayList<>();
            changesByPage.forEach(
                    (start, changes) -> update(Objects.requireNonNull(pages.get(start)), changes, shrunk));
            shrunk.forEach(start -> mergeAround(start, (left, right) -> true));
            evict();
        } finally {
            lock.unlock();
        }
    }

    /** Merges a page that held only old tombstones for a reader, so that later readers need not pass many such pages. */
    public void mergeEmpty(IndexPage page, long revision) {
        lock.lock();
        try {
            if (pageOf(page.range.start()) != null) {
                mergeAround(
                        page.range.start(),
                        (left, right) -> !left.hasDeletionAfter(revision) && !right.hasDeletionAfter(revision));
            }
        } finally {
            lock.unlock();
        }
    }

    public long bytes() {
        lock.lock();
        try {
            return bytes;
        } finally {
            lock.unlock();
        }
    }

    /** Reads a page of up to {@code maxKeys} keys at the start of the range without caching anything. */
    public IndexPage readOnce(KeyRange range, long revision, int maxKeys) {
        return read(keys.bulkScan(range), range, false, revision, maxKeys);
    }

    private IndexPage read(CurrentKeys.Scan scan, KeyRange range, boolean reverse, long revision, int maxKeys) {
        List<KeyVersion> live = new ArrayList<>();
        List<KeyVersion> deleted = new ArrayList<>();
        KeyRange covered = range;
        long floor = 0;
        int omitted = 0;
        long bytesLeft = (long) LOAD_BYTES_PER_KEY * maxKeys;
        try (scan) {
            while (scan.next()) {
                if (live.size() + deleted.size() == maxKeys || bytesLeft <= 0 || omitted == SCAN_FACTOR * pageKeys) {
                    covered = reverse
                            ? new KeyRange(scan.key().successor(), range.end())
                            : new KeyRange(range.start(), scan.key());
                    break;
                }
                checkNotRestoring.run();
                KeyVersion version = scan.version();
                bytesLeft -= IndexPage.bytesOf(version);
                if (!version.isTombstone()) {
                    live.add(version);
                } else if (version.modRevision() > revision) {
                    deleted.add(version.slim(history));
                } else {
                    floor = Math.max(floor, version.modRevision());
                    omitted++;
                }
            }
        }
        if (reverse) {
            Collections.reverse(live);
            Collections.reverse(deleted);
        }
        IndexPage page = IndexPage.of(covered, live, deleted, floor);
        page.omitted = omitted;
        return page;
    }

    private void finish(Load load, @Nullable IndexPage scanned, long revision) {
        IndexPage page = scanned == null ? null : scanned.withoutLargeValues(history);
        lock.lock();
        try {
            loads.remove(load);
            if (page == null || load.missedBytes >= MAX_MISSED_BYTES || !admits(page)) {
                return;
            }
            load.missed.keySet().removeIf(key -> !page.range.contains(key));
            vacate(page.range);
            addWithinLimits(page.with(List.copyOf(load.missed.values())));
            // A merge must not drop the tombstones that this reader needs.
            mergeAround(
                    page.range.start(),
                    (left, right) -> Math.max(left.floor, right.floor) <= revision
                            && left.deleted.length + right.deleted.length <= 2 * pageKeys);
            evict();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Whether to keep a loaded page. A page whose load mostly skipped tombstones is always kept, because it is
     * expensive to reload.
     */
    private boolean admits(IndexPage page) {
        return bytes + page.bytes() <= maxBytes || page.omitted >= page.size() || ++offers % ADMISSION_INTERVAL == 0;
    }

    private void recordForLoads(KeyVersion version) {
        for (Load load : loads) {
            if (load.missedBytes < MAX_MISSED_BYTES && load.range.contains(version.key())) {
                KeyVersion indexed = IndexPage.indexed(version, history);
                load.missed.put(version.key(), indexed);
                load.missedBytes += IndexPage.bytesOf(indexed);
            }
        }
    }

    private void update(IndexPage page, List<KeyVersion> changes, List<Key> shrunk) {
        remove(page);
        page.writesSinceRead += changes.size();
        if (page.writesSinceRead > MAX_WRITES_PER_RECORD * (Math.max(MAX_PAGE_KEYS, page.size()) + page.omitted)) {
            return;
        }
        changes.sort(IndexPage.BY_KEY);
        IndexPage updated = page.with(changes);
        addWithinLimits(updated);
        if (updated.live.length < page.live.length) {
            shrunk.add(page.range.start());
        }
    }

    private void addWithinLimits(IndexPage page) {
        if (page.live.length > 2 * pageKeys) {
            Key middle = page.live[page.live.length / 2].key();
            addWithinLimits(page.slice(new KeyRange(page.range.start(), middle)));
            addWithinLimits(page.slice(new KeyRange(middle, page.range.end())));
        } else {
            add(page.deleted.length > 2 * pageKeys ? page.withNewestTombstones(pageKeys) : page);
        }
    }

    /** Merges the page of {@code key} with adjacent pages if they are small. */
    private void mergeAround(Key key, BiPredicate<IndexPage, IndexPage> allowed) {
        KeyRange range = Objects.requireNonNull(pageOf(key)).range;
        mergeAt(range.start(), allowed);
        if (range.end() != null) {
            mergeAt(range.end(), allowed);
        }
    }

    private void mergeAt(Key boundary, BiPredicate<IndexPage, IndexPage> allowed) {
        IndexPage left = lastBefore(boundary);
        IndexPage right = pages.get(boundary);
        if (left != null
                && right != null
                && Objects.equals(left.range.end(), boundary)
                && left.live.length + right.live.length <= pageKeys
                && allowed.test(left, right)) {
            remove(left);
            remove(right);
            addWithinLimits(left.followedBy(right));
        }
    }

    /** Cuts {@code range} out of the pages that overlap it. */
    private void vacate(KeyRange range) {
        Key end = range.end();
        for (IndexPage page = lastBefore(end);
                page != null && page.range.endsAfter(range.start());
                page = lastBefore(end)) {
            remove(page);
            if (end != null && page.range.endsAfter(end)) {
                add(page.slice(new KeyRange(end, page.range.end())));
            }
            if (page.range.start().compareTo(range.start()) < 0) {
                add(page.slice(new KeyRange(page.range.start(), range.start())));
            }
        }
    }

    private void evict() {
        while (bytes > maxBytes) {
            Map.Entry<Key, IndexPage> next = pages.higherEntry(clockHand);
            IndexPage page = (next == null ? pages.firstEntry() : next).getValue();
            clockHand = page.range.start();
            if (page.referenced) {
                page.referenced = false;
            } else {
                remove(page);
            }
        }
    }

    /** The interval of the page at one end of the range, or else of the gap between pages there. */
    private KeyRange intervalAt(KeyRange range, boolean reverse) {
        IndexPage page = pageAt(range, reverse);
        if (page != null) {
            return page.range;
        }
        if (!reverse) {
            return new KeyRange(range.start(), pages.higherKey(range.start()));
        }
        IndexPage before = lastBefore(range.end());
        return before == null ? range : new KeyRange(Objects.requireNonNull(before.range.end()), range.end());
    }

    private @Nullable IndexPage pageAt(KeyRange range, boolean reverse) {
        if (!reverse) {
            return pageOf(range.start());
        }
        IndexPage page = lastBefore(range.end());
        Key end = page == null ? null : page.range.end();
        return end != null && range.endsAfter(end) ? null : page;
    }

    private @Nullable IndexPage pageOf(Key key) {
        Map.Entry<Key, IndexPage> entry = pages.floorEntry(key);
        return entry != null && entry.getValue().range.endsAfter(key) ? entry.getValue() : null;
    }

    private @Nullable IndexPage lastBefore(@Nullable Key end) {
        Map.Entry<Key, IndexPage> entry = end == null ? pages.lastEntry() : pages.lowerEntry(end);
        return entry == null ? null : entry.getValue();
    }

    private void add(IndexPage page) {
        pages.put(page.range.start(), page);
        bytes += page.bytes();
    }

    private void remove(IndexPage page) {
        pages.remove(page.range.start());
        bytes -= page.bytes();
    }
}
