package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.cache.CacheLookups.Cache;
import io.metastore.storage.mvcc.internal.count.KeyCounts;
import io.metastore.storage.mvcc.internal.index.IndexPage;
import io.metastore.storage.mvcc.internal.index.KeyIndex;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.WouldBlockException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the newest records of the keys in a range that are live or were deleted after a revision. Uses the
 * {@link KeyIndex}, and skips intervals that {@link KeyCounts} knows to be empty. Holds no resources. Not thread-safe.
 */
public final class IndexCursor {
    /** Bounds the time of a read that may not wait. */
    private static final int MAX_NON_BLOCKING_PAGES = 4;

    private static final int MIN_STREAMED_KEYS = 256;
    private static final int MAX_STREAMED_PAGE_KEYS = 2048;
    private static final int ONE_PASS_INDEXED_KEYS = 1024;
    private static final int ONE_PASS_PAGE_KEYS = 1024;

    private final ReadTxn txn;
    private final boolean reverse;
    private final long revision;
    private final boolean mayWait;
    private @Nullable KeyRange remaining;
    private List<KeyVersion> records = List.of();
    private int position;
    private int pagesRead;
    private long keysRead;
    private long keysToStream;
    private boolean onePass;
    private boolean changed;

    /**
     * Prepares one read.
     *
     * @param revision a published revision, or a staged one on the apply thread
     */
    public IndexCursor(ReadTxn txn, KeyRange range, boolean reverse, long revision, boolean mayWait) {
        this.txn = txn;
        this.remaining = range;
        this.reverse = reverse;
        this.revision = revision;
        this.mayWait = mayWait;
    }

    /** Reads the next {@code keys} keys of an ascending cursor without adding them to the index, if they are many. */
    IndexCursor streaming(long keys) {
        keysToStream = keys < MIN_STREAMED_KEYS ? 0 : keys;
        return this;
    }

    /** Adds only the first keys of an ascending cursor to the index. */
    IndexCursor onePass() {
        onePass = true;
        return this;
    }

    /** The next record, or null at the end. It may be newer than the revision. */
    public @Nullable KeyVersion next() {
        while (position == records.size()) {
            if (!nextPage()) {
                return null;
            }
        }
        position++;
        return records.get(reverse ? records.size() - position : position - 1);
    }

    /** Advances by a whole page; false at the end. */
    public boolean nextPage() {
        KeyRange range = remaining;
        if (range == null || range.isEmpty()) {
            return false;
        }
        if (!mayWait && pagesRead == MAX_NON_BLOCKING_PAGES) {
            throw WouldBlockException.INSTANCE;
        }
        KeyIndex index = txn.index();
        boolean afterEmptyPage = pagesRead > 0 && records.isEmpty();
        IndexPage page = afterEmptyPage ? null : index.find(range, reverse, revision, mayWait);
        if (page == null) {
            // The counts do not include the keys of a partly written batch.
            if (revision <= txn.revision()) {
                range = txn.counts().skipEmpty(range, reverse, revision, mayWait);
            }
            if (range.isEmpty()) {
                remaining = null;
                return false;
            }
            page = index.find(range, reverse, revision, mayWait);
        }
        if (page == null && !mayWait) {
            throw WouldBlockException.INSTANCE;
        }
        txn.keys().lookups().count(Cache.KEY_INDEX, page != null);
        if (page == null) {
            page = load(index, range);
        }
        records = page.records(range, revision);
        keysToStream -= records.size();
        if (mayWait && records.isEmpty() && page.deleted.length > 0) {
            index.mergeEmpty(page, revision);
        }
        changed = page.lastChange > revision;
        position = 0;
        pagesRead++;
        keysRead += records.size();
        Key end = page.range.end();
        if (reverse) {
            remaining = new KeyRange(range.start(), page.range.start());
        } else {
            remaining = end == null ? null : new KeyRange(end, range.end());
        }
        return true;
    }

    /** The records of the current page, in key order. */
    public List<KeyVersion> page() {
        return records;
    }

    /** Whether a record of the current page may be newer than the revision. */
    boolean pageChanged() {
        return changed;
    }

    private IndexPage load(KeyIndex index, KeyRange range) {
        if (onePass && keysRead >= ONE_PASS_INDEXED_KEYS) {
            return index.readOnce(range, revision, ONE_PASS_PAGE_KEYS);
        }
        if (keysToStream <= 0) {
            return index.load(range, reverse, revision);
        }
        IndexPage page = index.readOnce(range, revision, (int) Math.min(keysToStream, MAX_STREAMED_PAGE_KEYS));
        if (page.omitted > page.size()) {
            // The range is mostly tombstones. Load it into the index, so that the next reader need not scan them.
            keysToStream = 0;
        }
        return page;
    }
}
