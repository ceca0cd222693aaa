package io.metastore.storage.mvcc;

import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The key space at one revision as the open batch sees it: pending changes over the published state. Apply thread. */
final class PendingView implements HeadSource {
    private final MvccStore store;
    private final PendingKeys pending;
    private final long revision;

    PendingView(MvccStore store, PendingKeys pending, long revision) {
        this.store = store;
        this.pending = pending;
        this.revision = revision;
    }

    @Override
    public @Nullable Head metadata(Key key) {
        PendingKeys.Version version = pending.newest(key);
        for (; version != null; version = version.older()) {
            if (version.head().modRevision() <= revision) {
                return version.head().isTombstone() ? null : version.head();
            }
        }
        // Prefer the cached record with its value, which saves the transaction an engine lookup.
        Head hot = store.keys().newestIfHot(key);
        Head newest = hot == null ? store.keys().newestForWriter(key) : hot;
        return newest == null ? null : store.versions().aliveAt(newest, revision);
    }

    @Override
    public Heads heads(KeyRange range, boolean reverse) {
        Map<Key, PendingKeys.Version> overlay = reverse ? pending.in(range).descendingMap() : pending.in(range);
        return new Merge(published().heads(range, reverse), overlay.values().iterator(), reverse);
    }

    /** Like {@link #heads}, for a caller that changes each key before it requests the next. */
    Heads headsToChange(KeyRange range) {
        List<PendingKeys.Version> overlay = List.copyOf(pending.in(range).values());
        return new Merge(published().heads(range, false), overlay.iterator(), false);
    }

    @Override
    public long count(KeyRange range) {
        if (range.isSingleKey()) {
            return metadata(range.start()) == null ? 0 : 1;
        }
        long published = store.currentRevision();
        if (revision < published) {
            return new PublishedView(store, published, revision).count(range);
        }
        long count = new PublishedView(store, published, published).count(range);
        for (Map.Entry<Key, PendingKeys.Version> entry : pending.in(range).entrySet()) {
            int before = entry.getValue().wasAlive() ? 1 : 0;
            int after = metadata(entry.getKey()) == null ? 0 : 1;
            count += after - before;
        }
        return count;
    }

    /** Keeps the value of a pending version, which is not in the history yet. */
    @Override
    public Head slim(Head head) {
        return head.modRevision() <= store.currentRevision() ? head.slim(store.history()) : head;
    }

    @Override
    public void fill(List<Head> heads) {
        store.values().fill(heads, true);
    }

    private PublishedView published() {
        long current = store.currentRevision();
        return new PublishedView(store, current, Math.min(revision, current));
    }

    /** Merges published and pending keys in order. For a key in both, {@link #metadata} decides. */
    private final class Merge implements Heads {
        private final Heads base;
        private final Iterator<PendingKeys.Version> overlay;
        private final Comparator<Head> order;
        private @Nullable Head published;
        private @Nullable Head changed;

        Merge(Heads base, Iterator<PendingKeys.Version> overlay, boolean reverse) {
            this.base = base;
            this.overlay = overlay;
            this.order = reverse ? IndexPage.BY_KEY.reversed() : IndexPage.BY_KEY;
            published = base.next();
            stepOverlay();
        }

        @Override
        public @Nullable Head next() {
            while (changed != null && (published == null || order.compare(changed, published) <= 0)) {
                Key key = changed.key();
                if (published != null && published.key().equals(key)) {
                    published = base.next();
                }
                stepOverlay();
                Head head = metadata(key);
                if (head != null) {
                    return head;
                }
            }
            Head head = published;
            published = base.next();
            return head;
        }

        private void stepOverlay() {
            changed = overlay.hasNext() ? overlay.next().head() : null;
        }
    }
}
