package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.WatchCancelRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A watch stream that one thread reuses for many watches, because servers close connections that cancel many streams.
 * Responses are queued until that thread takes them.
 */
final class WatchCall implements StreamObserver<WatchResponse>, AutoCloseable {
    private static final long TIMEOUT_SECONDS = 10;

    private final BlockingQueue<Supplier<WatchResponse>> responses = new LinkedBlockingQueue<>();
    private final ClientCallStreamObserver<WatchRequest> requests;

    /** Opens the stream. */
    WatchCall(Channel channel) {
        requests = (ClientCallStreamObserver<WatchRequest>)
                WatchGrpc.newStub(channel).watch(this);
    }

    /** Creates a watch, waits for the server's confirmation and returns the watch ID. */
    long watch(ByteString key) throws InterruptedException {
        requests.onNext(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                .build());
        WatchResponse response = take();
        if (!response.getCreated() || response.getCanceled()) {
            throw new IllegalStateException("no watch created: " + response);
        }
        return response.getWatchId();
    }

    /** Cancels the watch and waits for the server's confirmation. */
    void cancel(long id) throws InterruptedException {
        requests.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build());
        WatchResponse response = take();
        if (!response.getCanceled()) {
            throw new IllegalStateException("no watch cancelled: " + response);
        }
    }

    /** Waits for the response with the event of one put. */
    WatchResponse event() throws InterruptedException {
        WatchResponse response = take();
        if (response.getEventsCount() != 1) {
            throw new IllegalStateException("expected exactly one event: " + response);
        }
        return response;
    }

    private WatchResponse take() throws InterruptedException {
        Supplier<WatchResponse> next = responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (next == null) {
            throw new IllegalStateException("no watch response within " + TIMEOUT_SECONDS + " s");
        }
        return next.get();
    }

    @Override
    public void onNext(WatchResponse response) {
        responses.add(() -> response);
    }

    @Override
    public void onError(Throwable cause) {
        responses.add(() -> {
            throw new IllegalStateException("the watch failed", cause);
        });
    }

    @Override
    public void onCompleted() {
        responses.add(() -> {
            throw new IllegalStateException("the server ended the watch");
        });
    }

    /** Cancels the stream, because a half-closed stream keeps receiving events. */
    @Override
    public void close() {
        requests.cancel("seen enough", null);
    }
}
