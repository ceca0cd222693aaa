package io.metastore.embedded.internal.transactions;

import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import java.util.List;

/**
 * The request that commits one run of a function.
 *
 * @param historyCheck see {@link Attempt#historyCheck}
 * @param readRevision a revision from before the request is sent, or 0
 * @param addsJob whether the store must keep space for a queue's consumers
 */
record Commit(TxnRequest request, List<RequestOp> historyCheck, long readRevision, boolean addsJob) {}
