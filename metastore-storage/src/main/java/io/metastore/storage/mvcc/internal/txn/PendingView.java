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
public final class PendingView implements VersionSource {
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
        PendingKeys.Entry entry = pending.newest(key);
        for (; entry != null; entry = entry.older()) {
            if (entry.version().modRevision() <= revision) {
                return entry.version().isTombstone() ? null : entry.version();
            }
        }
        // Prefer the cached record with its value, which saves the transaction an engine lookup.
        KeyVersion hot = txn.keys().newestIfHot(key);
        KeyVersion newest = hot == null ? txn.keys().newestForWriter(key) : hot;
        return newest == null ? null : txn.versions().aliveAt(newest, revision);
    }

    @Override
    public Versions versions(KeyRange range, boolean reverse) {
        Map<Key, PendingKeys.Entry> overlay = reverse ? pending.in(range).descendingMap() : pending.in(range);
        return new Merge(stored().versions(range, reverse), overlay.values().iterator(), reverse);
    }

    /** Like {@link #versions}, for a caller that changes each key before it requests the next. */
    public Versions versionsToChange(KeyRange range) {
        List<PendingKeys.Entry> overlay = List.copyOf(pending.in(range).values());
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
        for (Map.Entry<Key, PendingKeys.Entry> entry : pending.in(range).entrySet()) {
            int before = entry.getValue().wasAlive() ? 1 : 0;
            int after = metadata(entry.getKey()) == null ? 0 : 1;
            count += after - before;
        }
        return count;
    }

    @Override
    public long countPaged(KeyRange range, boolean reverse, Key last, long passed) {
        return revision <= txn.revision() ? stored().countPaged(range, reverse, last, passed) : count(range);
    }

    /** Keeps the value of a pending version, which is not in the history yet. */
    @Override
    public KeyVersion slim(KeyVersion version) {
        return version.modRevision() <= txn.revision() || pending.newest(version.key()) == null
                ? version.slim(txn.history())
                : version;
    }

    @Override
    public void fill(List<KeyVersion> versions) {
        txn.values().fill(versions, true);
    }

    private long scanCount(KeyRange range) {
        long count = 0;
        Versions versions = versions(range, false);
        while (versions.next() != null) {
            count++;
        }
        return count;
    }

    private PublishedView stored() {
        return new PublishedView(txn, Math.min(revision, storedRevision));
    }

    /** Merges published and pending keys in order. For a key in both, {@link #metadata} decides. */
    private final class Merge implements Versions {
        private final Versions base;
        private final Iterator<PendingKeys.Entry> overlay;
        private final Comparator<KeyVersion> order;
        private @Nullable KeyVersion published;
        private @Nullable KeyVersion changed;

        Merge(Versions base, Iterator<PendingKeys.Entry> overlay, boolean reverse) {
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
                KeyVersion version = metadata(key);
                if (version != null) {
                    return version;
                }
            }
            KeyVersion version = published;
            published = base.next();
            return version;
        }

        private void stepOverlay() {
            changed = overlay.hasNext() ? overlay.next().version() : null;
        }
    }
}
