package io.metastore.bench.client.own;

import io.metastore.bench.client.Caller;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.client.http2.ByteSink;
import io.metastore.bench.client.http2.GrpcStream;
import io.metastore.bench.client.http2.Http2Connection;
import io.metastore.bench.client.http2.MessageEncoder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Makes one worker's calls on an HTTP/2 connection, reusing one stream object and its buffer. Event loop only. */
final class Http2Caller extends GrpcStream implements Caller {
    private record Pending(Request request, ResponseCheck check, Callback callback, Response response)
            implements MessageEncoder {
        @Override
        public void encode(ByteSink out) {
            RequestEncoder.encode(request, out);
        }
    }

    private final Http2Connection connection;
    private final ResponseDecoder decoder = new ResponseDecoder();
    private @Nullable Pending pending;

    /** Consecutive keep-alives share one stream. */
    private boolean keepAliveOpen;

    Http2Caller(Http2Connection connection) {
        this.connection = connection;
    }

    @Override
    public void call(Request request, ResponseCheck check, Callback callback) {
        if (keepAliveOpen && !(request instanceof Request.KeepAlive)) {
            connection.cancel(this);
            keepAliveOpen = false;
        }
        if (connection.lost() != null || !send(new Pending(request, check, callback, new Response()))) {
            callback.onConnectionLost("connection lost: " + connection.lost());
        }
    }

    private boolean send(Pending call) {
        pending = call;
        String path = RequestEncoder.path(call.request);
        if (call.request instanceof Request.KeepAlive) {
            keepAliveOpen = keepAliveOpen || connection.open(path, this);
            connection.send(this, call);
            return keepAliveOpen;
        }
        return connection.unary(path, this, call);
    }

    private Pending pending() {
        return Objects.requireNonNull(pending, "response without a request");
    }

    @Override
    protected boolean keepsMessages() {
        return keepAliveOpen || pending().check.needsBody();
    }

    @Override
    protected void onSkipped(int length) {
        Response response = pending().response;
        response.messages++;
        response.bytes += length;
    }

    @Override
    protected void onMessage(byte[] bytes, int offset, int length) {
        Pending call = pending();
        onSkipped(length);
        decoder.decode(call.request, bytes, offset, length, call.check, call.response);
        if (keepAliveOpen) {
            complete(0, "");
        }
    }

    @Override
    protected void onClosed(int grpcStatus, String message) {
        keepAliveOpen = false;
        if (pending != null) {
            complete(grpcStatus, message);
        }
    }

    private void complete(int grpcStatus, String message) {
        Pending call = pending();
        pending = null;
        if (grpcStatus != 0) {
            call.callback.onError(GrpcStatus.nameOf(grpcStatus), message);
        } else if (call.response.messages == 0) {
            call.callback.onError("INTERNAL", "the call completed without a response");
        } else {
            call.callback.onResponse(call.response, System.nanoTime());
        }
    }
}
