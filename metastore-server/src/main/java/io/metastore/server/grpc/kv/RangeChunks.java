package io.metastore.server.grpc.kv;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangePage;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.ResponseBody;
import org.jspecify.annotations.Nullable;

/**
 * A long range that is read in parts, all at one revision. How many keys a part has follows from the size of the one
 * before it, so that parts grow and shrink towards a size. For one thread at a time.
 */
final class RangeChunks {
    private static final int FIRST_KEYS = 10;
    private static final int MOST_KEYS = 1 << 20;

    private final MvccStore store;
    private final RangeQuery query;
    private final int targetBytes;
    private final long count;
    private long left;
    private int keys;
    private @Nullable Key next;

    /**
     * Counts the range.
     *
     * @param query at a pinned revision
     * @param targetBytes a part is between half and twice of it
     */
    RangeChunks(MvccStore store, RangeQuery query, int targetBytes) {
        this.store = store;
        this.query = query;
        this.targetBytes = targetBytes;
        this.count = store.count(query.range(), query.revision());
        this.left = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
        // As in etcd a limit below zero asks for all at once, if it can be held.
        this.keys = query.limit() < 0 ? Integer.MAX_VALUE : FIRST_KEYS;
        this.next = query.countOnly() ? null : query.range().start();
    }

    /** The entries of the next part; none where only their number was asked for. */
    ResponseBody read() {
        Key from = next;
        if (from == null) {
            return ResponseBody.EMPTY;
        }
        RangePage page = store.page(query, from, (int) Math.min(keys, left));
        left -= page.kvs();
        next = page.next();
        long bytes = page.body().size();
        if (bytes < targetBytes / 2) {
            keys = Math.min(keys, MOST_KEYS / 2) * 2;
        } else if (bytes > targetBytes * 2L) {
            keys = Math.max(keys / 2, 1);
        }
        return page.body();
    }

    /** Whether all that was asked for has been read. */
    boolean isComplete() {
        return next == null || left == 0;
    }

    /** Whether the range goes on behind what has been read. */
    boolean hasMore() {
        return next != null;
    }

    /** Of the whole range, whatever the limit. */
    long count() {
        return count;
    }
}
