package io.metastore.storage.mvcc;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The published key space at one revision. The records that it finds may be newer than that revision, never older, and
 * newer ones are resolved through the {@link VersionIndex}. The view takes no engine snapshot, so the caller must check
 * afterwards that no compaction has passed the revision.
 */
final class PublishedView implements ReadView, HeadSource {
    private final MvccStore store;
    private final long storeRevision;
    private final long revision;
    /** Memory held by the responses so far. One transaction may read several ranges. */
    private long answerBytes;

    /**
     * @param storeRevision published when the read began
     * @param revision what to read, at most that
     */
    PublishedView(MvccStore store, long storeRevision, long revision) {
        this.store = store;
        this.storeRevision = storeRevision;
        this.revision = revision;
    }

    @Override
    public long revision() {
        return storeRevision;
    }

    @Override
    public @Nullable Head metadata(Key key) {
        Head newest = store.keys().newestIfHot(key);
        return resolve(newest == null ? store.keys().newestMetadata(key) : newest);
    }

    @Override
    public @Nullable Head head(Key key) {
        if (revision < storeRevision) {
            return HeadSource.super.head(key);
        }
        Head head = resolve(store.keys().newest(key));
        return head == null ? null : head.full();
    }

    private @Nullable Head resolve(@Nullable Head newest) {
        return newest == null ? null : store.versions().aliveAt(newest, revision);
    }

    @Override
    public boolean forEachMetadata(KeyRange range, Predicate<Head> more) {
        if (range.isSingleKey()) {
            Head head = metadata(range.start());
            return head == null || more.test(head);
        }
        return heads(range, false).allMatch(more);
    }

    @Override
    public boolean forEachHead(KeyRange range, Predicate<Head> more) {
        return withValues(heads(range, false)).allMatch(more);
    }

    @Override
    public RangeResult range(RangeQuery query) {
        if (query.revision() <= 0 || query.revision() == revision) {
            return read(query, this);
        }
        if (query.revision() > storeRevision) {
            throw new EtcdException(EtcdError.FUTURE_REVISION);
        }
        store.checkNotCompacted(query.revision());
        RangeResult result = read(query, new PublishedView(store, storeRevision, query.revision()));
        store.checkNotCompacted(query.revision());
        return result;
    }

    private RangeResult read(RangeQuery query, HeadSource source) {
        long maxBytes = store.config().maxReadBytes();
        RangeReader reader = new RangeReader(query, source, answerBytes, maxBytes);
        RangeResult result = reader.read(storeRevision);
        answerBytes = reader.bytes();
        return result;
    }

    @Override
    public Heads heads(KeyRange range, boolean reverse) {
        return resolveAll(new IndexCursor(store, range, reverse, revision, true));
    }

    /** Like {@link #heads} in key order, for a stream that reads about {@code keys} values once. */
    Heads stream(KeyRange range, long keys) {
        return resolveAll(new IndexCursor(store, range, false, revision, true).streaming(keys));
    }

    private Heads resolveAll(IndexCursor cursor) {
        return () -> {
            for (Head newest = cursor.next(); newest != null; newest = cursor.next()) {
                store.checkSettled();
                Head head = resolve(newest);
                if (head != null) {
                    return head;
                }
            }
            return null;
        };
    }

    @Override
    public long count(KeyRange range) {
        if (range.isSingleKey()) {
            return metadata(range.start()) == null ? 0 : 1;
        }
        return store.counts().count(range, revision, true, this::scanCount);
    }

    @Override
    public Head slim(Head head) {
        return head.slim(store.history());
    }

    @Override
    public void fill(List<Head> heads) {
        store.checkSettled();
        store.values().fill(heads, true);
    }

    private long scanCount(KeyRange range) {
        long count = 0;
        IndexCursor cursor = new IndexCursor(store, range, false, revision, true);
        while (cursor.nextPage()) {
            store.checkSettled();
            if (cursor.pageChanged()) {
                for (Head newest : cursor.page()) {
                    count += store.versions().isAliveAt(newest, revision) ? 1 : 0;
                }
            } else {
                count += cursor.page().size();
            }
        }
        return count;
    }
}
