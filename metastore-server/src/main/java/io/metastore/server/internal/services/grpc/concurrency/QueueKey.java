package io.metastore.server.internal.services.grpc.concurrency;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import java.util.concurrent.CompletableFuture;

/**
 * A waiter's key in the queue of a lock or election. Calls with the same name and lease share it, so a client's retry can
 * be granted while another member still removes the key for the call that timed out. The retry therefore rewrites the key
 * once, and a removal spares a rewritten key at the head of the queue ({@link #withdraw}).
 */
record QueueKey(ByteString name, ByteString key, long createRevision) {

    /** Raises the version of a lock's key above 1. */
    static RequestOp share(ByteString key, long lease) {
        Compare isEmpty = Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.VALUE)
                .setValue(ByteString.EMPTY)
                .build();
        return nested(TxnRequest.newBuilder()
                .addCompare(neverRewritten(key))
                .addCompare(isEmpty)
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setLease(lease))));
    }

    /** Deletes the key, unless it was created again, or another call may hold the lock with it. */
    CompletableFuture<Void> withdraw(LocalClient member) {
        return deleteIf(member, neverRewritten(key));
    }

    /** The withdrawal of a call that found the key, and could not rewrite it. It deletes the key only behind another waiter. */
    CompletableFuture<Void> withdrawShared(LocalClient member) {
        return member.waiters(LockWaiter.predecessor(name, createRevision)).thenCompose(before -> {
            if (before.getKvsCount() == 0) {
                return CompletableFuture.completedFuture(null);
            }
            KeyValue predecessor = before.getKvs(0);
            return deleteIf(member, LocalClient.created(predecessor.getKey(), predecessor.getCreateRevision()));
        });
    }

    /** The withdrawal after an outage or a timeout. By then a retry may wait with the key, and must keep its place. */
    CompletableFuture<Void> withdrawUnlessShared(LocalClient member) {
        return member.txn(deletionIf(neverRewritten(key))).thenAccept(result -> {});
    }

    /** Repeats at most once for each predecessor, because none is ever added. */
    private CompletableFuture<Void> deleteIf(LocalClient member, Compare condition) {
        return member.txn(deletionIf(condition))
                .thenCompose(result ->
                        result.getSucceeded() ? CompletableFuture.completedFuture(null) : withdrawShared(member));
    }

    private TxnRequest deletionIf(Compare condition) {
        return TxnRequest.newBuilder()
                .addCompare(condition)
                .addSuccess(nested(LocalClient.deleteIfCreatedAt(key, createRevision).toBuilder()))
                .build();
    }

    private static RequestOp nested(TxnRequest.Builder txn) {
        return RequestOp.newBuilder().setRequestTxn(txn).build();
    }

    RangeRequest read() {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    /** Whether the response to {@link #read} has this key, and not a later one of its name at the tail of the queue. */
    boolean isIn(RangeResponse response) {
        return response.getKvsCount() == 1 && response.getKvs(0).getCreateRevision() == createRevision;
    }

    private static Compare neverRewritten(ByteString key) {
        return Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.VERSION)
                .setVersion(1)
                .build();
    }
}
