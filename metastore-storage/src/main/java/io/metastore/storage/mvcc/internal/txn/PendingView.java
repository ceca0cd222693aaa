package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.index.IndexPage;
import io.metastore.storage.mvcc.internal.index.PendingKeys;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The key space at one revision as the open batch sees it: pending changes over the published state. Apply thread. */
public final class PendingView implements HeadSource {
    private final ReadTxn txn;
    private final PendingKeys pending;
    private final long revision;
    /**
     * The newest revision with records in the engine. It is above the published one while a large batch is partly
     * written.
     */
    private final long storedRevision;

    public PendingView(ReadTxn txn, PendingKeys pending, long revision, long stagedRevision) {
        this.storedRevision = Math.max(txn.revision(), stagedRevision);
        this.txn = txn;
        this.pending = pending;
        this.revision = revision;
    }

    @Override
    public @Nullable KeyVersion metadata(Key key) {
        PendingKeys.Version version = pending.newest(key);
        for (; version != null; version = version.older()) {
            if (version.head().modRevision() <= revision) {
                return version.head().isTombstone() ? null : version.head();
            }
        }
        // Prefer the cached record with its value, which saves the transaction an engine lookup.
        KeyVersion hot = txn.keys().newestIfHot(key);
        KeyVersion newest = hot == null ? txn.keys().newestForWriter(key) : hot;
        return newest == null ? null : txn.versions().aliveAt(newest, revision);
    }

    @Override
    public Heads heads(KeyRange range, boolean reverse) {
        Map<Key, PendingKeys.Version> overlay = reverse ? pending.in(range).descendingMap() : pending.in(range);
        return new Merge(stored().heads(range, reverse), overlay.values().iterator(), reverse);
    }

    /** Like {@link #heads}, for a caller that changes each key before it requests the next. */
    public Heads headsToChange(KeyRange range) {
        List<PendingKeys.Version> overlay = List.copyOf(pending.in(range).values());
        return new Merge(stored().onePass(range), overlay.iterator(), false);
    }

    @Override
    public long count(KeyRange range) {
        if (range.isSingleKey()) {
            return metadata(range.start()) == null ? 0 : 1;
        }
        long published = txn.revision();
        if (revision <= published) {
            return new PublishedView(txn, revision).count(range);
        }
        if (storedRevision > published) {
            // The counts do not include the keys of a partly written batch.
            return scanCount(range);
        }
        long count = new PublishedView(txn, published).count(range);
        for (Map.Entry<Key, PendingKeys.Version> entry : pending.in(range).entrySet()) {
            int before = entry.getValue().wasAlive() ? 1 : 0;
            int after = metadata(entry.getKey()) == null ? 0 : 1;
            count += after - before;
        }
        return count;
    }

    /** Keeps the value of a pending version, which is not in the history yet. */
    @Override
    public KeyVersion slim(KeyVersion head) {
        return head.modRevision() <= txn.revision() || pending.newest(head.key()) == null
                ? head.slim(txn.history())
                : head;
    }

    @Override
    public void fill(List<KeyVersion> heads) {
        txn.values().fill(heads, true);
    }

    private long scanCount(KeyRange range) {
        long count = 0;
        Heads heads = heads(range, false);
        while (heads.next() != null) {
            count++;
        }
        return count;
    }

    private PublishedView stored() {
        return new PublishedView(txn, Math.min(revision, storedRevision));
    }

    /** Merges published and pending keys in order. For a key in both, {@link #metadata} decides. */
    private final class Merge implements Heads {
        private final Heads base;
        private final Iterator<PendingKeys.Version> overlay;
        private final Comparator<KeyVersion> order;
        private @Nullable KeyVersion published;
        private @Nullable KeyVersion changed;

        Merge(Heads base, Iterator<PendingKeys.Version> overlay, boolean reverse) {
            this.base = base;
            this.overlay = overlay;
            this.order = reverse ? IndexPage.BY_KEY.reversed() : IndexPage.BY_KEY;
            published = base.next();
            stepOverlay();
        }

        @Override
        public @Nullable KeyVersion next() {
            while (changed != null && (published == null || order.compare(changed, published) <= 0)) {
                Key key = changed.key();
                if (published != null && published.key().equals(key)) {
                    published = base.next();
                }
                stepOverlay();
                KeyVersion head = metadata(key);
                if (head != null) {
                    return head;
                }
            }
            KeyVersion head = published;
            published = base.next();
            return head;
        }

        private void stepOverlay() {
            changed = overlay.hasNext() ? overlay.next().head() : null;
        }
    }
}
