package io.metastore.storage.state;

import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import java.util.List;
import java.util.function.Predicate;

/**
 * Classifies a transaction as a write, which goes through the Raft log, or a read.
 */
public final class TxnKind {

    private TxnKind() {}

    /**
     * Whether both branches contain only ranges. A nested transaction goes through the log even if
     * it only reads.
     */
    public static boolean isReadOnly(TxnRequest txn) {
        return all(txn, RequestOp::hasRequestRange);
    }

    /**
     * Whether every range is serializable, so that no read barrier is needed. As in etcd, this is
     * true of an empty transaction.
     */
    public static boolean isSerializable(TxnRequest txn) {
        return all(txn, op -> op.hasRequestRange() && op.getRequestRange().getSerializable());
    }

    private static boolean all(TxnRequest txn, Predicate<RequestOp> condition) {
        return all(txn.getSuccessList(), condition) && all(txn.getFailureList(), condition);
    }

    private static boolean all(List<RequestOp> ops, Predicate<RequestOp> condition) {
        for (RequestOp op : ops) {
            if (!condition.test(op)) {
                return false;
            }
        }
        return true;
    }
}
