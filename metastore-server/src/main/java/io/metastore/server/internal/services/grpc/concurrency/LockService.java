package io.metastore.server.internal.services.grpc.concurrency;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.LockResponse;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.api.rpc.UnlockResponse;
import io.metastore.server.internal.services.grpc.wire.UnaryResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * v3lockpb.Lock, built only on local transactions and watches, like a client-side lock (etcd:
 * etcdserver/api/v3lock, client/v3/concurrency/mutex.go).
 */
public final class LockService extends LockGrpc.LockImplBase {
    private final Channel member;
    private final WaitingCalls waiting;
    private final ScheduledExecutorService timer;

    public LockService(Channel member, WaitingCalls waiting, ScheduledExecutorService timer) {
        this.timer = timer;
        this.waiting = waiting;
        this.member = member;
    }

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> client) {
        LocalClient self = LocalClient.ofCaller(member, timer);
        LockWaiter waiter = new LockWaiter(self, request.getName());
        waiting.run(
                waiter,
                client,
                () -> self.withLease(request.getLease(), lease -> lock(self, waiter, request.getName(), lease)));
    }

    private static CompletableFuture<LockResponse> lock(
            LocalClient self, LockWaiter waiter, ByteString name, long lease) {
        ByteString key = waiter.keyOf(lease);
        return self.enqueue(name, key, enqueue(name, key, lease)).thenCompose(queued -> {
            long ownRevision = createRevision(queued);
            List<KeyValue> owner = queued.getResponses(1).getResponseRange().getKvsList();
            boolean abandoned = queued.getSucceeded() && self.hasCallerLeft();
            if (!abandoned && (owner.isEmpty() || owner.getFirst().getCreateRevision() == ownRevision)) {
                return CompletableFuture.completedFuture(response(queued.getHeader(), key));
            }
            return await(self, waiter, new QueueKey(name, key, ownRevision));
        });
    }

    /**
     * Creates the caller's key at the tail of the queue, or finds this lease's existing key, and
     * reads the current owner.
     */
    private static TxnRequest enqueue(ByteString name, ByteString key, long lease) {
        RequestOp owner =
                RequestOp.newBuilder().setRequestRange(LockWaiter.first(name)).build();
        return TxnRequest.newBuilder()
                .addCompare(LocalClient.created(key, 0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setLease(lease)))
                .addSuccess(owner)
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .addFailure(owner)
                .addFailure(QueueKey.share(key, lease))
                .build();
    }

    private static long createRevision(TxnResponse queued) {
        return queued.getSucceeded()
                ? queued.getHeader().getRevision()
                : queued.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
    }

    private static CompletableFuture<LockResponse> await(LocalClient self, LockWaiter waiter, QueueKey own) {
        return waiter.awaitTurn(own)
                .exceptionallyCompose(failure -> self.withdraw(own, failure))
                .thenApply(found -> {
                    if (!own.isIn(found)) {
                        throw EtcdError.MUTEX_SESSION_EXPIRED.exception();
                    }
                    return response(found.getHeader(), own.key());
                });
    }

    private static LockResponse response(ResponseHeader header, ByteString key) {
        return LockResponse.newBuilder().setHeader(header).setKey(key).build();
    }

    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> client) {
        LocalClient.ofCaller(member, timer)
                .delete(request.getKey())
                .thenApply(deleted -> UnlockResponse.newBuilder()
                        .setHeader(deleted.getHeader())
                        .build())
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }
}
