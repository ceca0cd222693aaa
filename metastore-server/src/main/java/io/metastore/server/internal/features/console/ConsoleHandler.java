package io.metastore.server.internal.features.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Status;
import io.metastore.server.internal.services.gateway.BodyMemory;
import io.metastore.server.internal.services.gateway.HttpStatus;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.storage.internal.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Routes one connection's console requests and applies the {@link BrowserPolicy}, also to the gateway routes behind it.
 * An earlier handler holds back each request until the previous response is sent.
 */
final class ConsoleHandler extends ChannelDuplexHandler {
    private static final String API = "/api/";
    private static final int MAX_BODY_BYTES = 64 << 10;

    private final Assets assets;
    private final Queries queries;
    private final BodyMemory memory;
    private final boolean readOnly;
    private boolean consoleRequest;
    /** The request being read; null if a later handler serves it. */
    private @Nullable Pending pending;

    private static final class Pending {
        final HttpRequest request;
        final ByteArrayOutputStream body = new ByteArrayOutputStream();
        int chargedBytes;
        boolean lacksMemory;

        Pending(HttpRequest request) {
            this.request = request;
        }
    }

    ConsoleHandler(Assets assets, Queries queries, BodyMemory memory, boolean readOnly) {
        this.memory = memory;
        this.assets = assets;
        this.queries = queries;
        this.readOnly = readOnly;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request) {
            consoleRequest = request.decoderResult().isSuccess() && Console.isConsoleUri(request.uri());
            pending = consoleRequest && !isPermittedGatewayCall(request) ? new Pending(request) : null;
        }
        Pending current = pending;
        if (current == null) {
            context.fireChannelRead(message);
            return;
        }
        if (message instanceof HttpContent content) {
            append(current, content.content());
        }
        ReferenceCountUtil.release(message);
        if (message instanceof LastHttpContent) {
            pending = null;
            var _ = CompletableFuture.completedFuture(current)
                    .thenCompose(this::route)
                    .exceptionally(ConsoleHandler::errorResponse)
                    .whenComplete((response, failure) -> memory.change(current.chargedBytes, 0))
                    .thenAccept(response -> send(context, current.request, response));
        }
    }

    private void append(Pending received, ByteBuf content) {
        // One byte over the limit marks the body as too large.
        int length = Math.min(content.readableBytes(), MAX_BODY_BYTES + 1 - received.body.size());
        int bytes = 2 * (received.body.size() + length); // the buffer grows by doubling
        received.lacksMemory = received.lacksMemory || !memory.change(received.chargedBytes, bytes);
        if (!received.lacksMemory) {
            received.chargedBytes = bytes;
            received.body.writeBytes(ByteBufUtil.getBytes(content.readSlice(length)));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (pending != null) {
            memory.change(pending.chargedBytes, 0);
            pending = null;
        }
        context.fireChannelInactive();
    }

    private boolean isRefusedWrite(HttpRequest request) {
        return readOnly && request.uri().equals(Console.WRITE_ROUTE);
    }

    private boolean isPermittedGatewayCall(HttpRequest request) {
        return Console.GATEWAY_ROUTES.contains(request.uri())
                && !isRefusedWrite(request)
                && request.method().equals(HttpMethod.POST)
                && BrowserPolicy.isSameOrigin(request.headers());
    }

    private CompletableFuture<FullHttpResponse> route(Pending received) {
        HttpRequest request = received.request;
        String path = new QueryStringDecoder(request.uri()).rawPath().substring(Console.ROOT.length());
        if (request.method().equals(HttpMethod.GET)) {
            // The redirect is relative, for proxies that add a path prefix.
            return path.isEmpty()
                    ? CompletableFuture.completedFuture(Responses.redirect("." + Console.ROOT + "/"))
                    : assets.get(path);
        }
        if (!BrowserPolicy.isSameOrigin(request.headers())) {
            throw Status.PERMISSION_DENIED
                    .withDescription("the console accepts requests only from its own pages; a proxy must forward the "
                            + BrowserPolicy.REQUIRED_HEADER + " header")
                    .asRuntimeException();
        }
        if (isRefusedWrite(request)) {
            throw Status.PERMISSION_DENIED
                    .withDescription("the console is read-only (--console-read-only)")
                    .asRuntimeException();
        }
        if (!request.method().equals(HttpMethod.POST) || !path.startsWith(API)) {
            return CompletableFuture.completedFuture(Responses.notFound());
        }
        if (received.lacksMemory) {
            throw Refusal.REQUEST_MEMORY.refuse().exception();
        }
        if (received.body.size() > MAX_BODY_BYTES) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("the query exceeds " + MAX_BODY_BYTES + " bytes")
                    .asRuntimeException();
        }
        return queries.run(
                        path.substring(API.length()),
                        received.body.toString(UTF_8),
                        request.headers().get(HttpHeaderNames.AUTHORIZATION))
                .thenApply(json -> Responses.of(HttpStatus.OK, "application/json", json.getBytes(UTF_8)));
    }

    private static FullHttpResponse errorResponse(Throwable failure) {
        return Responses.error(
                failure.getCause() instanceof RejectedExecutionException
                        ? Refusal.REPORT_QUEUE.refuse().status()
                        : GrpcErrors.statusOf(failure));
    }

    private static void send(ChannelHandlerContext context, HttpRequest request, FullHttpResponse response) {
        boolean keepAlive = HttpUtil.isKeepAlive(request);
        HttpUtil.setKeepAlive(response, keepAlive);
        BrowserPolicy.addTo(response.headers());
        context.writeAndFlush(response)
                .addListener(keepAlive ? ChannelFutureListener.CLOSE_ON_FAILURE : ChannelFutureListener.CLOSE);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (consoleRequest && message instanceof HttpResponse response) {
            BrowserPolicy.addTo(response.headers());
        }
        var _ = context.write(message, promise);
    }
}
