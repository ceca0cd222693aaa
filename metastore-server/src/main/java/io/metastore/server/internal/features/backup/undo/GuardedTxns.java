package io.metastore.server.internal.features.backup.undo;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CommandClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Runs independent transactions in as few requests as the cluster's limits allow. */
record GuardedTxns(CommandClient client) {
    enum Result {
        SUCCEEDED,
        FAILED,
        LEASE_NOT_FOUND,
        TOO_LARGE
    }

    List<Result> run(List<TxnRequest> txns) throws IOException {
        if (txns.isEmpty()) {
            return List.of();
        }
        try {
            if (txns.size() == 1) {
                return List.of(resultOf(send(txns.getFirst())));
            }
            TxnRequest.Builder all = TxnRequest.newBuilder();
            txns.forEach(txn -> all.addSuccess(RequestOp.newBuilder().setRequestTxn(txn)));
            return send(all.build()).getResponsesList().stream()
                    .map(response -> resultOf(response.getResponseTxn()))
                    .toList();
        } catch (CallException refusal) {
            Result reason = reasonOf(refusal);
            if (txns.size() == 1) {
                return List.of(reason);
            }
            List<Result> results = new ArrayList<>(run(txns.subList(0, txns.size() / 2)));
            results.addAll(run(txns.subList(txns.size() / 2, txns.size())));
            return List.copyOf(results);
        }
    }

    TxnResponse send(TxnRequest txn) throws IOException {
        return client.call(KVGrpc.getTxnMethod(), txn);
    }

    private static Result resultOf(TxnResponse response) {
        return response.getSucceeded() ? Result.SUCCEEDED : Result.FAILED;
    }

    /** Classifies a rejected request. Rethrows the error if a smaller request would get it too. */
    private static Result reasonOf(CallException refusal) {
        if (refusal.error() == EtcdError.LEASE_NOT_FOUND) {
            return Result.LEASE_NOT_FOUND;
        }
        boolean exceedsMessageSize =
                refusal.status().getCode() == Status.Code.RESOURCE_EXHAUSTED && refusal.error() != EtcdError.NO_SPACE;
        if (exceedsMessageSize
                || refusal.error() == EtcdError.TOO_MANY_OPS
                || refusal.error() == EtcdError.REQUEST_TOO_LARGE) {
            return Result.TOO_LARGE;
        }
        throw refusal;
    }
}
