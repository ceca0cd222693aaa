package io.metastore.server.internal.services.grpc.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.LockQueue;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.DeleteRangeResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.internal.remote.CallException;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.services.grpc.auth.Credentials;
import io.metastore.server.internal.services.grpc.interceptor.AuditInterceptor;
import io.metastore.server.internal.services.grpc.interceptor.CallTracer;
import io.metastore.server.internal.services.grpc.interceptor.RequesterHeader;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.state.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Makes in-process calls on a client's behalf, with the client's credentials and all the usual
 * checks. A call always runs until its outcome is known, but only a {@link Cleanup} proposes a write
 * after the client has left.
 * <p>Errors are mapped as in etcd's in-process client (etcd: etcdserver/api/v3client, client/v3
 * toErr).
 */
final class LocalClient {
    /**
     * The TTL of the lease granted to a lock or campaign request that has none (etcd:
     * client/v3/concurrency/session.go).
     */
    private static final long SESSION_TTL_SECONDS = 60;

    private final Channel channel;
    private final Channel asMember;
    private final Requester caller;
    private final ScheduledExecutorService timer;

    private LocalClient(Channel channel, Channel asMember, Requester caller, ScheduledExecutorService timer) {
        this.channel = channel;
        this.asMember = asMember;
        this.caller = caller;
        this.timer = timer;
    }

    /**
     * Creates a client with the credentials of the current call.
     */
    static LocalClient ofCaller(Channel member, ScheduledExecutorService timer) {
        Metadata origin = new Metadata();
        AuditInterceptor.tellOrigin(origin);
        CallTracer.propagate(origin);
        Channel traced = withHeaders(member, origin);
        return new LocalClient(
                withHeaders(traced, Credentials.current().forwarded()),
                withHeaders(traced, Credentials.ofMember()),
                Requester.current(),
                timer);
    }

    /** Whether the client has canceled its call, or its deadline has passed. */
    boolean hasCallerLeft() {
        return !caller.isWaiting();
    }

    private static Channel withHeaders(Channel channel, Metadata headers) {
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    CompletableFuture<TxnResponse> txn(TxnRequest request) {
        return call(KVGrpc.getTxnMethod(), request);
    }

    /**
     * Runs a waiter's first write, a transaction that succeeds if it creates the key. If that call fails, the key may
     * be a retry's, which holds the lock with it. So it is withdrawn only once this member has seen the write create it.
     */
    CompletableFuture<TxnResponse> enqueue(ByteString name, ByteString key, TxnRequest request) {
        CompletableFuture<Outcome> tookEffect = new CompletableFuture<>();
        Requester waiter = new Requester() {
            @Override
            public boolean isWaiting() {
                return caller.isWaiting();
            }

            @Override
            public Consumer<Outcome> lateListener() {
                return outcome -> {
                    if (!(outcome instanceof Outcome.Rejected)) {
                        tookEffect.complete(outcome);
                    }
                };
            }
        };
        return new LocalClient(channel, asMember, waiter, timer).txn(request).whenComplete((response, failure) -> {
            if (failure != null) {
                var _ = tookEffect.thenAccept(outcome -> withdrawIfCreated(name, key, outcome));
            }
        });
    }

    /** A write that has only rewritten the key has another revision than the key's creation, so it withdraws nothing. */
    private void withdrawIfCreated(ByteString name, ByteString key, Outcome outcome) {
        long revision = switch (outcome) {
            case Outcome.Applied applied -> hasSucceeded(applied) ? applied.revision() : 0;
            case Outcome.Unanswered lost -> lost.writtenRevision();
            case Outcome.Rejected _ -> 0;
        };
        if (revision > 0) {
            attemptUntilDone(new QueueKey(name, key, revision)::withdrawUnlessShared);
        }
    }

    private static boolean hasSucceeded(Outcome.Applied txn) {
        try {
            return TxnResponse.parseFrom(txn.body().toByteArray()).getSucceeded();
        } catch (InvalidProtocolBufferException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    CompletableFuture<RangeResponse> range(RangeRequest request) {
        return call(KVGrpc.getRangeMethod(), request);
    }

    /** Like {@link #range}, but skips the keys that are not those of waiters. */
    CompletableFuture<RangeResponse> waiters(RangeRequest request) {
        return LockQueue.read(request, this::range);
    }

    CompletableFuture<DeleteRangeResponse> delete(ByteString key) {
        return call(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder().setKey(key).build());
    }

    /** Removes what a failed call has left. */
    interface Cleanup {
        CompletableFuture<Void> run(LocalClient member);
    }

    /** Attempts the cleanup of a call that has failed, and then fails with the cause. */
    <T> CompletableFuture<T> cleanUp(Cleanup cleanup, Throwable cause) {
        return failAfter(attempt(cleanup), cause);
    }

    /** Deletes the key of a waiter that has failed, and then fails with the cause. In an outage, it deletes the key afterwards. */
    <T> CompletableFuture<T> withdraw(QueueKey own, Throwable cause) {
        return failAfter(
                attempt(own::withdraw)
                        .whenComplete((gone, failure) -> repeatAfterOutage(failure, own::withdrawUnlessShared)),
                cause);
    }

    private static <T> CompletableFuture<T> failAfter(CompletableFuture<Void> cleanup, Throwable cause) {
        return cleanup.handle((gone, alsoFailed) -> null).thenCompose(done -> CompletableFuture.failedFuture(cause));
    }

    /**
     * The caller may have lost its token or its permission while it waited. The member then removes the caller's key itself, as
     * it would when the lease expires.
     */
    private CompletableFuture<Void> attempt(Cleanup cleanup) {
        return cleanup.run(new LocalClient(channel, asMember, Requester.MEMBER, timer))
                .exceptionallyCompose(failure -> isUnauthorized(CallException.from(failure))
                        ? cleanup.run(new LocalClient(asMember, asMember, Requester.MEMBER, timer))
                        : CompletableFuture.failedFuture(failure));
    }

    /** If the cluster was unavailable or overloaded, repeats the cleanup in the background until it commits or the member stops. */
    private void repeatAfterOutage(@Nullable Throwable failure, Cleanup cleanup) {
        if (failure != null && CallException.from(failure).isOutage()) {
            var _ = timer.schedule(() -> attemptUntilDone(cleanup), 1, TimeUnit.SECONDS);
        }
    }

    private void attemptUntilDone(Cleanup cleanup) {
        var _ = attempt(cleanup).whenComplete((gone, failure) -> repeatAfterOutage(failure, cleanup));
    }

    private static boolean isUnauthorized(CallException failure) {
        return failure.needsLogin() || failure.error() == EtcdError.PERMISSION_DENIED;
    }

    static TxnRequest deleteIfCreatedAt(ByteString key, long revision) {
        return TxnRequest.newBuilder()
                .addCompare(created(key, revision))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)))
                .build();
    }

    static Compare created(ByteString key, long revision) {
        return Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.CREATE)
                .setResult(Compare.CompareResult.EQUAL)
                .setCreateRevision(revision)
                .build();
    }

    /**
     * Returns the given lease, or grants one if none is given.
     */
    CompletableFuture<Long> leaseOrNew(long lease) {
        return lease == Lease.NONE
                ? call(
                                LeaseGrpc.getLeaseGrantMethod(),
                                LeaseGrantRequest.newBuilder()
                                        .setTTL(SESSION_TTL_SECONDS)
                                        .build())
                        .thenApply(LeaseGrantResponse::getID)
                : CompletableFuture.completedFuture(lease);
    }

    /**
     * Runs a call with the given lease, or with a new one. An outage revokes a new lease, because its client does not know it, and
     * a Raft snapshot can hide from this member that the call has created a key.
     */
    <T> CompletableFuture<T> withLease(long lease, LongFunction<CompletableFuture<T>> call) {
        return lease != Lease.NONE
                ? call.apply(lease)
                : leaseOrNew(lease)
                        .thenCompose(granted -> call.apply(granted)
                                .whenComplete((response, failure) ->
                                        repeatAfterOutage(failure, member -> member.revoke(granted))));
    }

    private CompletableFuture<Void> revoke(long lease) {
        return call(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder().setID(lease).build())
                .thenAccept(revoked -> {});
    }

    /**
     * Starts a watch. The listener requests each response and receives all of them in order.
     */
    LocalWatch watch(WatchCreateRequest request, LocalWatch.Listener listener) {
        return LocalWatch.open(channel, request, listener);
    }

    private <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        CompletableFuture<R> result = new CompletableFuture<>();
        StreamObserver<R> observer = new StreamObserver<>() {
            @Override
            public void onNext(R response) {
                result.complete(response);
            }

            @Override
            public void onError(Throwable failure) {
                result.completeExceptionally(failureOf(Status.fromThrowable(failure)));
            }

            @Override
            public void onCompleted() {}
        };
        Metadata requester = new Metadata();
        RequesterHeader.put(requester, caller);
        Context.ROOT.run(() -> ClientCalls.asyncUnaryCall(
                withHeaders(channel, requester).newCall(method, CallOptions.DEFAULT), request, observer));
        return result;
    }

    /**
     * etcd's client recognizes an error by its text and drops its code. Unrecognized errors pass
     * through.
     */
    static StatusRuntimeException failureOf(Status status) {
        String text = status.getDescription();
        return text != null && text.startsWith("etcdserver: ")
                ? Status.UNKNOWN.withDescription(text).asRuntimeException()
                : status.asRuntimeException();
    }
}
