package io.metastore.server.internal.services.grpc.lease;

import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One LeaseKeepAlive stream. A client renews all its leases on one stream, so the renewals run concurrently: on a follower
 * each takes a round trip to the leader.
 *
 * <p>Responses are in request order, as in etcd. The exception is a renewal that stalls, as that of an expired lease does
 * until a large entry is applied. It is set aside, because the client would otherwise lose its other leases too.
 *
 * <p>Flow control throttles a client that sends faster than it reads or than leases can be renewed. A half-close
 * completes the call after the last response. A failed renewal fails the call with its error.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
    /** A response takes six times its size on the heap while the transport queues it, and gRPC's default would queue 700. */
    private static final int READY_BYTES = 1 << 10;

    /** Ends a stream whose unread responses keep a part of the shared window. A check follows each stall time, so about 5 s. */
    static final int MAX_UNREAD_CHECKS = 12;

    private static final class Request {
        boolean done;
        boolean setAside;

        @Nullable
        LeaseKeepAliveResponse response;

        @Nullable
        Throwable failure;
    }

    private final ServerCallStreamObserver<LeaseKeepAliveResponse> client;
    private final LongFunction<CompletableFuture<LeaseKeepAliveResponse>> renew;
    private final RenewalWindows.Window window;
    private final Executor afterStall;

    /** Runs every method below, because a response and the next gRPC callback may arrive on different threads. */
    private final SynchronizationContext serial =
            new SynchronizationContext((thread, failure) -> run(() -> fail(failure)));

    private final Queue<Request> inOrder = new ArrayDeque<>();
    /** For each lease that is being renewed, the requests that arrived since. They share its next renewal. */
    private final Map<Long, List<Request>> renewing = new HashMap<>();

    /** Responses that wait for the transport. */
    private final Queue<LeaseKeepAliveResponse> unsent = new ArrayDeque<>();

    /** Requests that are being renewed, or whose response is not sent yet. */
    private int held;

    /** The held requests that are done, but wait for an earlier one. */
    private int blocked;

    private boolean requested = true;
    private boolean stallCheckDue;
    private boolean unreadCheckDue;
    private int unreadChecks;
    private boolean halfClosed;
    private boolean closed;

    /** @param afterStall runs a task after the time for which one renewal may delay the responses to others */
    KeepAliveStream(
            ServerCallStreamObserver<LeaseKeepAliveResponse> client,
            LongFunction<CompletableFuture<LeaseKeepAliveResponse>> renew,
            RenewalWindows.Window window,
            Executor afterStall) {
        this.client = client;
        this.renew = renew;
        this.window = window;
        this.afterStall = afterStall;
        client.disableAutoRequest();
        client.setOnReadyThreshold(READY_BYTES);
        client.setOnReadyHandler(() -> run(() -> {}));
        client.setOnCancelHandler(() -> run(this::close));
        client.request(1);
    }

    @Override
    public void onNext(LeaseKeepAliveRequest message) {
        run(() -> receive(message.getID()));
    }

    @Override
    public void onCompleted() {
        run(() -> halfClosed = true);
    }

    @Override
    public void onError(Throwable gone) {
        run(this::close);
    }

    private void run(Runnable event) {
        serial.execute(() -> {
            event.run();
            advance();
        });
    }

    private void receive(long id) {
        requested = false;
        if (closed) {
            return;
        }
        Request request = new Request();
        held++;
        inOrder.add(request);
        List<Request> next = renewing.get(id);
        if (next == null) {
            start(id, List.of(request));
        } else {
            next.add(request);
        }
    }

    private void start(long id, List<Request> requests) {
        renewing.put(id, new ArrayList<>());
        var _ = CompletableFuture.completedFuture(id)
                .thenCompose(renew::apply)
                .whenComplete((response, failure) -> run(() -> {
                    requests.forEach(request -> complete(request, response, failure));
                    List<Request> next = renewing.remove(id);
                    if (next != null && closed) {
                        held -= next.size();
                    } else if (next != null && !next.isEmpty()) {
                        start(id, next);
                    }
                }));
    }

    private void complete(Request request, @Nullable LeaseKeepAliveResponse response, @Nullable Throwable failure) {
        request.done = true;
        request.response = response;
        request.failure = failure;
        blocked++;
        if (request.setAside || closed) {
            respond(request);
        }
    }

    private void advance() {
        while (!inOrder.isEmpty() && inOrder.element().done) {
            respond(inOrder.remove());
        }
        send();
        if (blocked > 0 && !stallCheckDue) {
            stallCheckDue = true;
            Request first = inOrder.element();
            afterStall.execute(() -> run(() -> setAsideIfFirst(first)));
        }
        if (unsent.size() > RenewalWindows.GUARANTEED && !unreadCheckDue) {
            unreadCheckDue = true;
            afterStall.execute(() -> run(this::failIfUnread));
        }
        boolean reading = !closed && !halfClosed;
        if (reading && !requested && client.isReady() && window.tryResize(held + 1)) {
            requested = true;
            client.request(1);
        } else {
            window.tryResize(reading && requested ? held + 1 : held);
        }
        if (halfClosed && held == 0 && !closed) {
            close();
            client.onCompleted();
        }
    }

    private void failIfUnread() {
        unreadCheckDue = false;
        if (++unreadChecks > MAX_UNREAD_CHECKS) {
            fail(Status.UNAVAILABLE
                    .withDescription("the client does not read its keep-alive responses")
                    .asRuntimeException());
        }
    }

    private void setAsideIfFirst(Request stalled) {
        stallCheckDue = false;
        if (inOrder.peek() == stalled) {
            while (blocked > 0) {
                Request next = inOrder.remove();
                if (next.done) {
                    respond(next);
                } else {
                    next.setAside = true;
                }
            }
        }
    }

    private void respond(Request request) {
        blocked--;
        if (request.response != null && !closed) {
            unsent.add(request.response);
            return;
        }
        held--;
        if (request.failure != null) {
            fail(request.failure);
        }
    }

    private void send() {
        while (!unsent.isEmpty() && client.isReady()) {
            held--;
            unreadChecks = 0;
            client.onNext(unsent.remove());
        }
    }

    private void fail(Throwable failure) {
        if (!closed) {
            Status status = GrpcErrors.statusOf(failure);
            send();
            close();
            client.onError(status.asRuntimeException());
        }
    }

    /** Renewals in flight keep their part of the window until they complete. */
    private void close() {
        closed = true;
        inOrder.clear();
        held -= blocked + unsent.size();
        unsent.clear();
        blocked = 0;
    }
}
