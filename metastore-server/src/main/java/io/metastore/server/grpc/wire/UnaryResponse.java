package io.metastore.server.grpc.wire;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Completes a unary call with the result of a future.
 */
public final class UnaryResponse {

    private UnaryResponse() {}

    public static <T> void send(StreamObserver<T> client, @Nullable T response, @Nullable Throwable failure) {
        if (client instanceof ServerCallStreamObserver<T> call && call.isCancelled()) {
            return; // the client is gone
        }
        if (failure != null || response == null) {
            Throwable cause = failure == null ? new IllegalStateException("no answer") : failure;
            client.onError(GrpcErrors.statusOf(cause).asRuntimeException());
            return;
        }
        client.onNext(response);
        client.onCompleted();
    }
}
