package io.metastore.storage.state;

import io.metastore.api.Reserved;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.cluster.FeatureLevel;
import java.util.List;

/**
 * The commands that a full store still accepts, from {@link FeatureLevel#RESERVED_KEYS} on. With them the Java client claims and
 * completes jobs, and commits transactions that only delete. Without them, a full store could not be emptied through those calls.
 */
public final class Reserve {
    private Reserve() {}

    /**
     * Whether the command grants a reserved lease, or is a transaction that writes only small values and names a reserved lease or a marker
     * no later than in its first put.
     */
    public static boolean covers(Command command) {
        if (command instanceof Command.Asked asked) {
            return covers(asked.command());
        }
        if (command instanceof Command.LeaseGrant grant) {
            return Reserved.isLease(grant.request().getID());
        }
        return command instanceof Command.Txn txn && covers(txn.request());
    }

    private static boolean covers(TxnRequest txn) {
        boolean named = txn.getCompareList().stream().anyMatch(compare -> Reserved.isLease(compare.getLease()));
        return covers(txn.getSuccessList(), named) && covers(txn.getFailureList(), named);
    }

    private static boolean covers(List<RequestOp> ops, boolean namedByCompare) {
        boolean named = namedByCompare;
        for (RequestOp op : ops) {
            if (op.hasRequestPut()) {
                named |= Reserved.isLease(op.getRequestPut().getLease())
                        || Reserved.isMarker(op.getRequestPut().getKey());
                if (!named || !isSmall(op.getRequestPut())) {
                    return false;
                }
            } else if (op.hasRequestTxn() && !covers(op.getRequestTxn())) {
                return false;
            }
        }
        return true;
    }

    /** {@link TxnChecks} keeps the value of a marker small. */
    private static boolean isSmall(PutRequest put) {
        return put.getIgnoreValue()
                ? Reserved.isMarker(put.getKey())
                : put.getValue().size() <= Reserved.MAX_VALUE_BYTES;
    }

    /** Whether the command's marker, which is its last operation, says that it adds a job to a queue. */
    public static boolean addsJob(Command command) {
        if (!(command instanceof Command.Txn txn) || txn.request().getSuccessCount() == 0) {
            return false;
        }
        PutRequest last =
                txn.request().getSuccess(txn.request().getSuccessCount() - 1).getRequestPut();
        return Reserved.isMarker(last.getKey()) && last.getValue().endsWith(Reserved.ADDS_JOB);
    }
}
