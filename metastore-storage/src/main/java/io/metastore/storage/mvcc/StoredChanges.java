package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The changes of a batch that is too large for the heap. They are read from history a page at a time, so read them in
 * order, and before a compaction erases them. Unmodifiable and thread-safe.
 */
public final class StoredChanges extends AbstractList<Change> {
    private static final int PAGE_BYTES = 256 << 10;

    private final History history;
    private final long firstRevision;
    private final long lastRevision;
    private final int size;
    private final List<KeyRange> bounds;

    private final List<Change> page = new ArrayList<>();
    private int pageStart;

    StoredChanges(History history, long firstRevision, long lastRevision, int size, List<KeyRange> bounds) {
        this.history = history;
        this.firstRevision = firstRevision;
        this.lastRevision = lastRevision;
        this.size = size;
        this.bounds = bounds;
    }

    /** A few ranges that contain all changed keys. */
    public List<KeyRange> bounds() {
        return bounds;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public synchronized Change get(int index) {
        Objects.checkIndex(index, size);
        if (index < pageStart || page.isEmpty()) {
            readPage(0, firstRevision, 0);
        }
        while (index >= pageStart + page.size()) {
            Revision last = page.getLast().revision();
            readPage(pageStart + page.size(), last.main(), last.sub() + 1);
        }
        return page.get(index - pageStart);
    }

    private void readPage(int start, long main, long sub) {
        page.clear();
        pageStart = start;
        long bytes = 0;
        try (HistoryCursor cursor = history.walk(main, sub, lastRevision)) {
            while (bytes < PAGE_BYTES && cursor.next()) {
                Change change = cursor.change();
                page.add(change);
                bytes += change.keyValue().length + RecordHeader.MAX_HEADER_BYTES;
            }
        }
        if (page.isEmpty()) {
            throw new IllegalStateException("the changes from revision " + firstRevision + " on have been compacted");
        }
    }
}
