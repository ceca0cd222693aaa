package io.metastore.storage.state;

import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeSize;
import java.util.List;

/**
 * Estimates whether a member at feature level 1 has the heap to apply a request's deletes. Thread-safe.
 *
 * @deprecated later releases apply any command in bounded memory
 */
@Deprecated
public final class DeletionBound {
    /**
     * Heap cost per key and per key byte: its versions, its changes, and two copies of its share of
     * the engine batch.
     */
    private static final double KEY_HEAP = 700;

    private static final double KEY_BYTE_HEAP = 10;

    /**
     * A key's share of the batch: a history record, the latest version, and the deletion of its
     * lease attachment.
     */
    private static final double KEY_BATCH = 90;

    private static final double KEY_BYTE_BATCH = 4;

    /**
     * The engine's limit is 2 GiB, and other commands may share the batch.
     */
    private static final double MAX_BATCH_BYTES = (2L << 30) - (64L << 20);

    /**
     * With prev_kv the previous versions are held too, and their bytes up to the response size
     * limit.
     */
    private static final double WITH_PREVIOUS = 1.5;

    /**
     * Estimation stops at this multiple of the limit, because it runs on an event loop.
     */
    private static final double MAX_ESTIMATED_SHARE = 64;

    private final MvccStore store;
    private final double maxHeapBytes;

    /**
     * @param heapBytes the maximum heap size
     */
    public DeletionBound(MvccStore store, long heapBytes) {
        this.store = store;
        this.maxHeapBytes = 0.75 * heapBytes;
    }

    /**
     * Estimates the fraction of the delete memory limit that the request needs. Above 1 it is too
     * large.
     */
    public double share(DeleteRangeRequest delete) {
        KeyRange range = KeyRange.fromRequest(delete.getKey(), delete.getRangeEnd());
        if (range.isSingleKey()) {
            return 0;
        }
        double share = share(store.estimate(range));
        return delete.getPrevKv() ? WITH_PREVIOUS * share : share;
    }

    /**
     * The same estimate for deleting a given amount of keys.
     */
    double share(RangeSize size) {
        double heap = KEY_HEAP * size.keys() + KEY_BYTE_HEAP * size.keyBytes();
        double batch = KEY_BATCH * size.keys() + KEY_BYTE_BATCH * size.keyBytes();
        return Math.max(heap / maxHeapBytes, batch / MAX_BATCH_BYTES);
    }

    /**
     * The estimate for the more expensive branch. Returns infinity early if the branches seen so
     * far greatly exceed the limit, because nested transactions can delete the whole keyspace a
     * hundred thousand times.
     */
    public double share(TxnRequest txn) {
        return new Branches().share(txn);
    }

    /**
     * Accumulates the branches of one request.
     */
    private final class Branches {
        private double estimatedShare;

        double share(TxnRequest txn) {
            return Math.max(share(txn.getSuccessList()), share(txn.getFailureList()));
        }

        private double share(List<RequestOp> ops) {
            double share = 0;
            for (RequestOp op : ops) {
                if (estimatedShare > MAX_ESTIMATED_SHARE) {
                    return Double.POSITIVE_INFINITY;
                }
                if (op.hasRequestDeleteRange()) {
                    double deleted = DeletionBound.this.share(op.getRequestDeleteRange());
                    estimatedShare += deleted;
                    share += deleted;
                } else if (op.hasRequestTxn()) {
                    share += share(op.getRequestTxn());
                }
            }
            return share;
        }
    }
}
