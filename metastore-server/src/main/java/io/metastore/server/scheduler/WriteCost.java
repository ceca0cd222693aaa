package io.metastore.server.scheduler;

import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.state.Command;
import java.util.List;

/**
 * The expected time to apply a command.
 *
 * @param unbounded whether the time also depends on the number of keys in a range or lease
 */
public record WriteCost(long nanos, boolean unbounded) {
    private static final long OPERATION_NANOS = 10_000;
    private static final long BYTE_NANOS = 10;
    private static final long SMALL_NANOS = 400_000;

    public static WriteCost of(Command command) {
        if (command instanceof Command.Asked asked) {
            return of(asked.command());
        }
        if (command instanceof Command.Put put) {
            return new WriteCost(
                    OPERATION_NANOS + BYTE_NANOS * put.request().getSerializedSize(),
                    put.request().getIgnoreValue());
        }
        if (command instanceof Command.Txn txn) {
            TxnRequest request = txn.request();
            int operations = Math.max(1, Math.max(request.getSuccessCount(), request.getFailureCount()));
            return new WriteCost(
                    OPERATION_NANOS * operations + BYTE_NANOS * request.getSerializedSize(), isUnbounded(request));
        }
        boolean oneKey = command instanceof Command.DeleteRange delete
                && delete.request().getRangeEnd().isEmpty();
        return new WriteCost(OPERATION_NANOS, !oneKey);
    }

    boolean isSmall() {
        return !unbounded && nanos <= SMALL_NANOS;
    }

    private static boolean isUnbounded(TxnRequest txn) {
        for (Compare compare : txn.getCompareList()) {
            if (!compare.getRangeEnd().isEmpty()) {
                return true;
            }
        }
        return isUnbounded(txn.getSuccessList()) || isUnbounded(txn.getFailureList());
    }

    private static boolean isUnbounded(List<RequestOp> branch) {
        for (RequestOp op : branch) {
            if (op.hasRequestTxn()
                    || op.getRequestPut().getIgnoreValue()
                    || !op.getRequestRange().getRangeEnd().isEmpty()
                    || !op.getRequestDeleteRange().getRangeEnd().isEmpty()) {
                return true;
            }
        }
        return false;
    }
}
