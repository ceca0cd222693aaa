package io.metastore.server.internal.services.grpc.kv;

import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangePage;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.RangeResult;
import io.metastore.storage.mvcc.ResponseBody;
import org.jspecify.annotations.Nullable;

/**
 * Reads a large range in chunks at one revision. Each chunk's key count is derived from the
 * previous chunk's size, so chunks converge on a target size. Not thread-safe.
 */
final class RangeChunks {
    private static final int FIRST_KEYS = 10;
    private static final int MAX_KEYS = 1 << 20;

    private final MvccStore store;
    private final RangeQuery query;
    private final int targetBytes;
    private final long count;
    private long left;
    private int keys;
    private @Nullable Key next;

    /**
     * Counts the range.
     * @param query at a pinned revision
     * @param targetBytes chunks are between half and twice this size
     */
    RangeChunks(MvccStore store, RangeQuery query, int targetBytes) {
        this.store = store;
        this.query = query;
        this.targetBytes = targetBytes;
        this.count = store.count(query.range(), query.revision());
        this.left = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
        // As in etcd, a negative limit requests a single chunk, if it fits in memory.
        this.keys = query.limit() < 0 ? Integer.MAX_VALUE : FIRST_KEYS;
        this.next = query.countOnly() ? null : query.range().start();
    }

    /**
     * Returns the next chunk's entries; none for a count-only request.
     */
    ResponseBody read() {
        Key from = next;
        if (from == null) {
            return ResponseBody.EMPTY;
        }
        if (query.target() != SortTarget.KEY) {
            return readSorted(from);
        }
        RangePage page = store.page(query, from, (int) Math.min(keys, left));
        left -= page.kvs();
        next = page.next();
        long bytes = page.body().size();
        if (bytes < targetBytes / 2) {
            keys = Math.min(keys, MAX_KEYS / 2) * 2;
        } else if (bytes > targetBytes * 2L) {
            keys = Math.max(keys / 2, 1);
        }
        return page.body();
    }

    /** A sort needs the whole range, so the only chunk is the response to a Range. The stream repeats its count. */
    private ResponseBody readSorted(Key from) {
        RangeResult sorted = store.range(query);
        left = 0;
        next = sorted.more() ? from : null;
        return sorted.body();
    }

    /**
     * Whether all requested keys have been read.
     */
    boolean isComplete() {
        return next == null || left == 0;
    }

    /**
     * Whether the range has keys after the last one read.
     */
    boolean hasMore() {
        return next != null;
    }

    /**
     * The number of keys in the whole range, regardless of the limit.
     */
    long count() {
        return count;
    }
}
