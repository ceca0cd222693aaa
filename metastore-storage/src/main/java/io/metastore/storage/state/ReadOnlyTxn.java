package io.metastore.storage.state;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.ResponseOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.ReadLimit;
import io.metastore.storage.mvcc.ReadView;
import java.util.function.LongConsumer;

/**
 * Evaluates a read-only transaction without the Raft log. All compares and ranges read one
 * published revision.
 */
public final class ReadOnlyTxn {

    private ReadOnlyTxn() {}

    /**
     * Runs on any thread that may read the engine. For a linearizable transaction the caller must
     * already have passed the read barrier.
     * @throws io.metastore.api.EtcdException COMPACTED or FUTURE_REVISION
     */
    public static Outcome.Applied evaluate(TxnRequest txn, MvccStore store) {
        return evaluate(txn, store, ReadLimit.NONE);
    }

    /** Like {@link #evaluate(TxnRequest, MvccStore)}, within a limit. */
    public static Outcome.Applied evaluate(TxnRequest txn, MvccStore store, ReadLimit limit) {
        return evaluate(txn, store, limit, heldBytes -> {});
    }

    /** Like {@link #evaluate(TxnRequest, MvccStore, ReadLimit)}, in slices; see {@link ReadLimit}. */
    public static Outcome.Applied evaluate(
            TxnRequest txn, MvccStore store, ReadLimit limit, LongConsumer betweenSlices) {
        assert TxnKind.isReadOnly(txn) : "write operation in a read-only transaction";
        return limit.read(store, view -> evaluate(txn, view, store.compactedRevision()), betweenSlices);
    }

    private static Outcome.Applied evaluate(TxnRequest txn, ReadView view, long compactedRevision) {
        Branch branch = Branch.choose(txn, view);
        TxnBody body = new TxnBody(branch.succeeded(), branch.ops().size());
        for (RequestOp op : branch.ops()) {
            RangeRequest range = op.getRequestRange();
            TxnEvaluator.refusal(range, view.revision(), compactedRevision).ifPresent(ReadOnlyTxn::refuse);
            body.add(
                    ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
                    view.revision(),
                    view.range(RangeQuery.fromRequest(range)).body());
        }
        return new Outcome.Applied(view.revision(), body.build());
    }

    private static void refuse(EtcdError error) {
        throw error.exception();
    }
}
