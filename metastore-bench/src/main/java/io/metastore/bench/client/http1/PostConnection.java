package io.metastore.bench.client.http1;

import io.metastore.bench.client.Caller;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.http2.Endpoint;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A persistent connection that posts JSON to one path, one request at a time. Event loop only, except for
 * {@link #ready}.
 */
public final class PostConnection extends ChannelInboundHandlerAdapter {
    private static final int OK = 200;
    private static final int MAX_ERROR_CHARACTERS = 200;

    private final String head;
    private final CompletableFuture<PostConnection> ready = new CompletableFuture<>();
    private @Nullable ChannelHandlerContext context;
    private Caller.@Nullable Callback waiting;
    private @Nullable String lost;
    private int status;
    private int bodyBytes;
    private final StringBuilder error = new StringBuilder();

    public PostConnection(Endpoint endpoint, String path) {
        head = "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: "
                .formatted(path, endpoint);
    }

    /** Completes once the connection is established. Safe to call from any thread. */
    public CompletableFuture<PostConnection> ready() {
        return ready;
    }

    /** Sends one request with an ASCII body. */
    public void post(String body, Caller.Callback reply) {
        ChannelHandlerContext ctx = context;
        if (ctx == null || lost != null) {
            reply.onConnectionLost("connection lost: " + lost);
            return;
        }
        waiting = reply;
        ByteBuf request = ctx.alloc().directBuffer(head.length() + 16 + body.length());
        request.writeCharSequence(head, StandardCharsets.US_ASCII);
        request.writeCharSequence(body.length() + "\r\n\r\n", StandardCharsets.US_ASCII);
        request.writeCharSequence(body, StandardCharsets.US_ASCII);
        var unused = ctx.writeAndFlush(request, ctx.voidPromise());
    }

    public void close() {
        ChannelHandlerContext ctx = context;
        if (ctx != null) {
            var unused = ctx.close();
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        ctx.pipeline().addBefore(ctx.name(), "responses", new HttpResponseDecoder());
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        context = ctx;
        ready.complete(this);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        try {
            if (message instanceof HttpResponse response) {
                status = response.status().code();
                bodyBytes = 0;
                error.setLength(0);
            }
            if (message instanceof HttpContent content) {
                bodyBytes += content.content().readableBytes();
                if (status != OK && error.length() < MAX_ERROR_CHARACTERS) {
                    error.append(content.content().toString(StandardCharsets.UTF_8));
                }
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
        if (message instanceof LastHttpContent) {
            end();
        }
    }

    private void end() {
        Caller.Callback reply = waiting;
        waiting = null;
        if (reply == null) {
            return;
        }
        if (status == OK) {
            Response response = new Response();
            response.messages = 1;
            response.bytes = bodyBytes;
            reply.onResponse(response, System.nanoTime());
        } else {
            reply.onError("GATEWAY", "HTTP status " + status + ": " + error);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        markLost("connection closed by the server");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        markLost(cause.toString());
        var unused = ctx.close();
    }

    private void markLost(String reason) {
        if (lost == null) {
            lost = reason;
        }
        ready.completeExceptionally(new IllegalStateException(lost));
        Caller.Callback reply = waiting;
        waiting = null;
        if (reply != null) {
            reply.onConnectionLost("connection lost: " + lost);
        }
    }
}
