package io.metastore.server.internal.services.grpc.interceptor;

import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.storage.internal.Refusal;

/**
 * Charges a stream's large request until the event loop has run the task that handles it. One read from a socket can
 * otherwise queue hundreds of them, because a compressed request is small on the wire.
 */
public final class QueuedRequests implements ServerInterceptor {
    /** Smaller requests are not counted. */
    private static final int MIN_COUNTED_BYTES = 4 << 10;

    private final MemoryAccount.Share share;
    private final RequestSizeLimit sizeLimit;

    public QueuedRequests(MemoryAccount account, RequestSizeLimit sizeLimit) {
        this.share = account.share(MemoryUse.BUFFERED_INPUT);
        this.sizeLimit = sizeLimit;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onMessage(Q message) {
                if (message instanceof Request<?> request) {
                    admit(request);
                } else {
                    super.onMessage(message);
                }
            }

            private void admit(Request<?> request) {
                LoopContext loop = LoopContext.current();
                long bytes = request.heapBytes();
                Status tooLarge = sizeLimit.check(request.bytes());
                if (tooLarge != null) {
                    deliver(request.refused(tooLarge));
                } else if (bytes < MIN_COUNTED_BYTES || loop == null) {
                    deliver(request.parsed());
                } else if (share.tryAcquire(bytes)) {
                    try {
                        deliver(request.parsed());
                    } finally {
                        loop.execute(() -> share.release(bytes));
                    }
                } else {
                    share.refused();
                    // Clients reopen a stream only after UNAVAILABLE.
                    deliver(request.refused(Status.UNAVAILABLE.withDescription(
                            Refusal.REQUEST_MEMORY.refuse().text())));
                }
            }

            @SuppressWarnings("unchecked") // the method's messages are requests
            private void deliver(Request<?> request) {
                super.onMessage((Q) request);
            }
        };
    }
}
