package io.metastore.server.internal.services.grpc.kv;

import static java.util.Objects.requireNonNull;

import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangePage;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.RangeResult;
import io.metastore.storage.mvcc.ResponseBody;
import org.jspecify.annotations.Nullable;

/** Reads a large range in chunks at one revision. As in etcd, the first chunks are small. Not thread-safe. */
final class RangeChunks {
    private static final int FIRST_KEYS = 10;
    private static final int MAX_KEYS = 1 << 20;

    private final MvccStore store;
    private final RangeQuery query;
    private final int chunkBytes;
    private long left;
    private int keys;
    private @Nullable Key next;
    private long count;

    /**
     * @param query at a pinned revision
     * @param chunkBytes a chunk in key order ends with the entry that reaches this size
     */
    RangeChunks(MvccStore store, RangeQuery query, int chunkBytes) {
        this.store = store;
        this.query = query;
        this.chunkBytes = chunkBytes;
        this.left = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
        // As in etcd, a negative limit requests a single chunk, if it fits.
        this.keys = query.limit() < 0 ? MAX_KEYS : FIRST_KEYS;
        this.next = query.range().start();
    }

    /** Returns the next chunk's entries. The range must not be complete. */
    ResponseBody read() {
        Key from = requireNonNull(next);
        if (query.countOnly() || query.target() != SortTarget.KEY) {
            return readWhole(from);
        }
        RangePage page = store.page(query, from, (int) Math.min(keys, left), chunkBytes);
        left -= page.kvs();
        next = page.next();
        keys = Math.min(2 * page.kvs(), MAX_KEYS);
        count = left == 0 && next != null
                ? store.countPaged(query.range(), query.revision(), from, count)
                : count + page.kvs();
        return page.body();
    }

    /** A sort or a count needs the whole range, so the only chunk is the response to a Range. The stream repeats its count. */
    private ResponseBody readWhole(Key from) {
        RangeResult whole = store.range(query);
        left = 0;
        next = whole.more() ? from : null;
        count = whole.count();
        return whole.body();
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
     * The number of keys in the whole range, regardless of the limit. Valid once the range is complete.
     */
    long count() {
        return count;
    }
}
