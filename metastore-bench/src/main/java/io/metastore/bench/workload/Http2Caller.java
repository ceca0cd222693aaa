package io.metastore.bench.workload;

import io.metastore.bench.client.http2.GrpcStream;
import io.metastore.bench.client.http2.Http2Connection;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Makes a worker's calls over our own client. Event loop only. */
final class Http2Caller extends GrpcStream implements Caller {
    private final Http2Connection connection;
    private @Nullable Request request;
    private @Nullable Worker worker;
    private @Nullable String problem;

    Http2Caller(Http2Connection connection) {
        this.connection = connection;
    }

    @Override
    public void call(Request newRequest, Worker newWorker) {
        request = newRequest;
        worker = newWorker;
        problem = "no message";
        if (!connection.unary(newRequest.kind().path(), this, newRequest.message())) {
            newWorker.lost("connection lost: " + connection.lost());
        }
    }

    private Request request() {
        return Objects.requireNonNull(request, "no call was made");
    }

    @Override
    protected boolean keepsMessages() {
        return request().check() != ReplyCheck.NONE;
    }

    @Override
    protected void onSkipped(int length) {
        problem = null;
    }

    @Override
    protected void onMessage(byte[] bytes, int offset, int length) {
        problem = request().check().problem(Reply.read(request().kind(), bytes, offset, length));
    }

    @Override
    protected void onClosed(int grpcStatus, String message) {
        Worker caller = Objects.requireNonNull(worker, "no call was made");
        long now = System.nanoTime();
        if (grpcStatus == 0) {
            caller.answered(problem, now);
        } else {
            caller.failed(GrpcStatus.nameOf(grpcStatus), message, now);
        }
    }
}
