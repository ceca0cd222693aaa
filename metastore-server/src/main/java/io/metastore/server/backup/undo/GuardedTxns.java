package io.metastore.server.backup.undo;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.server.backup.ClusterClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs independent transactions in as few requests as the cluster's limits allow. */
record GuardedTxns(ClusterClient client) {
    static final long TIMEOUT_SECONDS = 30;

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
                return List.of(resultOf(send(txns.get(0))));
            }
            TxnRequest.Builder all = TxnRequest.newBuilder();
            txns.forEach(txn -> all.addSuccess(RequestOp.newBuilder().setRequestTxn(txn)));
            return send(all.build()).getResponsesList().stream()
                    .map(response -> resultOf(response.getResponseTxn()))
                    .toList();
        } catch (StatusRuntimeException refusal) {
            Result reason = reasonOf(refusal);
            if (txns.size() == 1) {
                return List.of(reason);
            }
            List<Result> results = new ArrayList<>(run(txns.subList(0, txns.size() / 2)));
            results.addAll(run(txns.subList(txns.size() / 2, txns.size())));
            return results;
        }
    }

    TxnResponse send(TxnRequest txn) throws IOException {
        return client.call(channel -> KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .txn(txn));
    }

    private static Result resultOf(TxnResponse response) {
        return response.getSucceeded() ? Result.SUCCEEDED : Result.FAILED;
    }

    /** Classifies a rejected request. Rethrows the error if a smaller request would get it too. */
    private static Result reasonOf(StatusRuntimeException refusal) {
        if (ClusterClient.is(refusal, EtcdError.LEASE_NOT_FOUND)) {
            return Result.LEASE_NOT_FOUND;
        }
        boolean exceedsMessageSize = refusal.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED
                && !ClusterClient.is(refusal, EtcdError.NO_SPACE);
        if (exceedsMessageSize
                || ClusterClient.is(refusal, EtcdError.TOO_MANY_OPS)
                || ClusterClient.is(refusal, EtcdError.REQUEST_TOO_LARGE)) {
            return Result.TOO_LARGE;
        }
        throw refusal;
    }
}
