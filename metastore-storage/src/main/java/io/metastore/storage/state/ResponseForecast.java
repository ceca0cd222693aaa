package io.metastore.storage.state;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.RangeResult;
import io.metastore.storage.mvcc.ReadView;
import io.metastore.storage.mvcc.internal.txn.RangeReader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The size that a write's response would have in the current state. A member measures it before it proposes the write,
 * because only then can it still refuse.
 *
 * @param bytes the size of the returned keys and values
 * @param keys their number
 */
public record ResponseForecast(long bytes, long keys) {
    /** Updates and locks return no more keys than this, and are not worth a second read. */
    private static final int FEW_KEYS = 4;

    /** Whether the command can return more than a few keys. */
    public static boolean isNeeded(Command command) {
        if (command instanceof Command.Txn txn) {
            return maxKeys(txn.request()) > FEW_KEYS;
        }
        return command instanceof Command.DeleteRange delete && maxKeys(delete.request()) > FEW_KEYS;
    }

    private static long maxKeys(TxnRequest txn) {
        return Math.max(maxKeys(txn.getSuccessList()), maxKeys(txn.getFailureList()));
    }

    private static long maxKeys(List<RequestOp> ops) {
        long keys = 0;
        for (int i = 0; i < ops.size(); i++) {
            RequestOp op = ops.get(i);
            keys += switch (op.getRequestCase()) {
                case REQUEST_RANGE -> maxKeys(op.getRequestRange());
                case REQUEST_PUT -> op.getRequestPut().getPrevKv() ? 1 : 0;
                case REQUEST_DELETE_RANGE -> maxKeys(op.getRequestDeleteRange());
                case REQUEST_TXN -> maxKeys(op.getRequestTxn());
                case REQUEST_NOT_SET -> 0;
            };
        }
        return keys;
    }

    private static long maxKeys(RangeRequest range) {
        if (range.getCountOnly()) {
            return 0;
        }
        if (range.getRangeEnd().isEmpty()) {
            return 1;
        }
        return range.getLimit() > 0 ? Math.min(range.getLimit(), Integer.MAX_VALUE) : Integer.MAX_VALUE;
    }

    private static long maxKeys(DeleteRangeRequest delete) {
        if (!delete.getPrevKv()) {
            return 0;
        }
        return delete.getRangeEnd().isEmpty() ? 1 : Integer.MAX_VALUE;
    }

    /**
     * Reads what the command would return, and changes nothing.
     *
     * @throws io.metastore.storage.mvcc.ResponseTooLargeException if that exceeds the read memory limit
     */
    public static ResponseForecast of(Command command, ReadView view) {
        Reading reading = new Reading(view);
        try {
            if (command instanceof Command.Txn txn) {
                reading.add(Branch.choose(txn.request(), view));
            } else if (command instanceof Command.DeleteRange delete) {
                reading.add(delete.request());
            }
        } catch (EtcdException refused) {
            if (refused.error() != EtcdError.COMPACTED && refused.error() != EtcdError.FUTURE_REVISION) {
                throw refused;
            }
            // The state at the command's log entry decides these errors and their order.
        }
        return new ResponseForecast(reading.bytes, reading.keys);
    }

    /** The heap that the response takes while it is built. */
    public long heapBytes() {
        return bytes + keys * RangeReader.ENTRY_BYTES;
    }

    private static final class Reading {
        private final ReadView view;
        private final List<KeyRange> deleted = new ArrayList<>();
        private long bytes;
        private long keys;

        Reading(ReadView view) {
            this.view = view;
        }

        void add(Branch branch) {
            Iterator<Branch> nested = branch.nested().iterator();
            for (RequestOp op : branch.ops()) {
                if (op.hasRequestRange() && !op.getRequestRange().getCountOnly()) {
                    add(RangeQuery.fromRequest(op.getRequestRange()));
                } else if (op.getRequestPut().getPrevKv()) {
                    add(RangeQuery.of(KeyRange.ofKey(Key.of(op.getRequestPut().getKey())), 0));
                } else if (op.hasRequestDeleteRange()) {
                    add(op.getRequestDeleteRange());
                } else if (op.hasRequestTxn()) {
                    add(nested.next());
                }
            }
        }

        void add(DeleteRangeRequest delete) {
            KeyRange range = KeyRange.fromRequest(delete.getKey(), delete.getRangeEnd());
            if (delete.getPrevKv()) {
                add(RangeQuery.of(range, 0));
            }
            if (!range.isSingleKey()) {
                deleted.add(range);
            }
        }

        private void add(RangeQuery query) {
            KeyRange range = query.range();
            if (query.revision() > 0
                    || deleted.stream().noneMatch(gone -> gone.intersect(range).equals(range))) {
                RangeResult result = view.range(query);
                bytes += result.body().size();
                keys += result.kvs();
            }
        }
    }
}
