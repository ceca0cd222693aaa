package io.metastore.server.grpc.lease;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.server.grpc.wire.GrpcErrors;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One LeaseKeepAlive stream. It renews one lease at a time, so responses are in request order.
 *
 * <p>The exception is a renewal that stalls, as that of an expired lease does until a large entry is applied. The next
 * request to arrive sets it aside, because a client renews all its leases on one stream and would lose the others too.
 *
 * <p>Flow control throttles a client that sends faster than it reads or than leases can be renewed. A half-close
 * completes the call after the last response. A failed renewal fails the call with its error.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
    /** Below the 500 ms after which etcd's Go client repeats an unanswered request. */
    private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    private static final int MAX_PENDING_RENEWALS = 512;

    private final ServerCallStreamObserver<LeaseKeepAliveResponse> client;
    private final LongFunction<CompletableFuture<LeaseKeepAliveResponse>> renew;
    private final LongSupplier nanoTime;

    // Guarded by this: a response and the next gRPC callback may arrive on different threads.
    private final Queue<Long> queued = new ArrayDeque<>();
    /** For each lease whose renewal was set aside, the number of its requests that wait for that. */
    private final Map<Long, Integer> stalled = new HashMap<>();

    private @Nullable Long current;
    private long currentSinceNanos;
    private int unanswered;
    private boolean advancing;
    private boolean requested = true;
    private boolean halfClosed;
    private boolean closed;

    KeepAliveStream(
            ServerCallStreamObserver<LeaseKeepAliveResponse> client,
            LongFunction<CompletableFuture<LeaseKeepAliveResponse>> renew,
            LongSupplier nanoTime) {
        this.client = client;
        this.renew = renew;
        this.nanoTime = nanoTime;
        client.disableAutoRequest();
        client.setOnReadyHandler(this::advance);
        client.setOnCancelHandler(this::onCancel);
        client.request(1);
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
        synchronized (this) {
            requested = false;
            unanswered++;
            queued.add(request.getID());
            if (current != null && (nanoTime.getAsLong() - currentSinceNanos >= STALLED_NANOS)) {
                stalled.put(current, 0);
                current = null;
            }
        }
        advance();
    }

    @Override
    public void onCompleted() {
        synchronized (this) {
            halfClosed = true;
        }
        advance();
    }

    @Override
    public void onError(Throwable gone) {
        onCancel();
    }

    /** Starts renewals outside the lock, and in a loop because they may complete at once. */
    private void advance() {
        synchronized (this) {
            if (advancing) {
                return;
            }
            advancing = true;
        }
        for (Long next = takeNext(); next != null; next = takeNext()) {
            long id = next;
            renew.apply(id).whenComplete((response, failure) -> {
                respond(id, response, failure);
                advance();
            });
        }
    }

    private synchronized @Nullable Long takeNext() {
        while (!closed && current == null && !queued.isEmpty()) {
            Long id = queued.remove();
            if (stalled.computeIfPresent(id, (same, waiting) -> waiting + 1) == null) {
                current = id;
                currentSinceNanos = nanoTime.getAsLong();
                return id;
            }
        }
        advancing = false;
        if (!closed && halfClosed && unanswered == 0) {
            closed = true;
            client.onCompleted();
        } else if (!closed && !requested && unanswered < MAX_PENDING_RENEWALS && client.isReady()) {
            requested = true;
            client.request(1);
        }
        return null;
    }

    private synchronized void respond(long id, LeaseKeepAliveResponse response, @Nullable Throwable failure) {
        if (closed) {
            return;
        }
        if (failure != null) {
            closed = true;
            client.onError(GrpcErrors.statusOf(failure).asRuntimeException());
            return;
        }
        client.onNext(response);
        unanswered--;
        Integer waiting = stalled.remove(id);
        if (waiting == null) {
            current = null;
        } else {
            queued.addAll(Collections.nCopies(waiting, id));
        }
    }

    private synchronized void onCancel() {
        closed = true;
    }
}
