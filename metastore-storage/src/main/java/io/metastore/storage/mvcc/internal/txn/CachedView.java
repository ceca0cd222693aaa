package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.RangeResult;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.WouldBlockException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The published key space at one revision, as far as it is in memory. Lets an event loop serve a small range without a
 * thread switch. Every method throws {@link WouldBlockException} instead of reading the engine.
 *
 * @param single the newest record of the requested key, for a single-key read
 */
public record CachedView(
        ReadTxn txn, long revision, @Nullable KeyVersion single) implements VersionSource {
    /** Larger range responses are built on the read pool. */
    private static final int MAX_RANGE_BYTES = 256 << 10;
    /** One cached value needs no building. Copying it costs the event loop less than sending it does. */
    private static final int MAX_VALUE_BYTES = 2 << 20;

    /** Returns null if the query needs the engine or is too large. */
    public static @Nullable RangeResult tryRead(ReadTxn txn, RangeQuery query) {
        long current = txn.revision();
        long revision = query.revision() <= 0 ? current : query.revision();
        try {
            if (query.range().isSingleKey()) {
                KeyVersion newest = query.countOnly()
                        ? null
                        : txn.keys().newestIfHot(query.range().start());
                return newest == null || newest.modRevision() > revision || newest.keyValueLength() > MAX_VALUE_BYTES
                        ? null
                        : new RangeReader(
                                        query,
                                        new CachedView(txn, revision, newest),
                                        0,
                                        txn.config().maxReadBytes())
                                .read(current);
            }
            if (revision < current) {
                return null; // The cost of counting at an old revision has no small bound.
            }
            long maxBytes = Math.min(MAX_RANGE_BYTES, txn.config().maxReadBytes());
            return new RangeReader(query, new CachedView(txn, revision, null), 0, maxBytes).read(current);
        } catch (WouldBlockException | ResponseTooLargeException needsSlowPath) {
            return null;
        }
    }

    @Override
    public @Nullable KeyVersion metadata(Key key) {
        return Objects.requireNonNull(single).isTombstone() ? null : single;
    }

    @Override
    public Versions versions(KeyRange range, boolean reverse) {
        IndexCursor cursor = new IndexCursor(txn, range, reverse, revision, false);
        return () -> {
            KeyVersion version = cursor.next();
            requireUnchanged(cursor);
            return version;
        };
    }

    @Override
    public long count(KeyRange range) {
        return txn.counts().count(range, revision, false, edge -> {
            long count = 0;
            IndexCursor cursor = new IndexCursor(txn, edge, false, revision, false);
            while (cursor.nextPage()) {
                requireUnchanged(cursor);
                count += cursor.page().size();
            }
            return count;
        });
    }

    @Override
    public KeyVersion slim(KeyVersion version) {
        return version;
    }

    @Override
    public void fill(List<KeyVersion> versions) {
        txn.values().fill(versions, false);
    }

    private static void requireUnchanged(IndexCursor cursor) {
        if (cursor.pageChanged()) {
            throw WouldBlockException.INSTANCE;
        }
    }
}
