package io.metastore.server.internal.services.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.metastore.server.internal.net.transport.VerifiedClient;
import io.metastore.storage.internal.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Routes requests by path: {@code /health}, {@code /livez}, {@code /readyz}, {@code /version},
 * {@code /metrics}, {@code /debug/vars} (etcd: server/etcdserver/api/etcdhttp), and our own {@link
 * Reports}. One instance serves all connections.
 */
@Sharable
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class RequestHandler extends SimpleChannelInboundHandler<FullHttpRequest> {
    static final String PLAIN = "text/plain; charset=utf-8";

    private final Health health;
    private final Supplier<CompletableFuture<String>> metrics;
    private final @Nullable Reports reports;

    /**
     * @param metrics renders the metrics; must not do so on the calling thread
     * @param reports null on a port that serves only metrics and health checks
     */
    RequestHandler(Health health, Supplier<CompletableFuture<String>> metrics, @Nullable Reports reports) {
        this.health = health;
        this.metrics = metrics;
        this.reports = reports;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
        boolean keepAlive = HttpUtil.isKeepAlive(request);
        if (request.decoderResult().isFailure()) {
            send(context, false, refusalOf(request.decoderResult().cause()));
            return;
        }
        QueryStringDecoder query = new QueryStringDecoder(withoutMalformed(request.uri()));
        String path = query.path();
        if (path.equals("/metrics")) {
            metrics(context, keepAlive, takesGzip(request));
            return;
        }
        if (reports != null
                && path.startsWith(Reports.PATH_PREFIX)
                && request.method().equals(HttpMethod.GET)) {
            String authorization = request.headers().get(HttpHeaderNames.AUTHORIZATION);
            // A browser presents its certificate for the pages of any site.
            String certifiedName = request.headers().contains(HttpHeaderNames.ORIGIN)
                    ? null
                    : VerifiedClient.of(context.channel()).user();
            report(context, keepAlive, reports.answer(path, query.parameters(), authorization, certifiedName));
            return;
        }
        Probe probe = Probe.at(path);
        boolean ofClients = reports != null && (path.equals("/version") || path.equals("/debug/vars"));
        if (probe == null && !path.equals("/health") && !ofClients) {
            send(context, keepAlive, error(HttpResponseStatus.NOT_FOUND, "404 page not found\n"));
        } else if (!request.method().equals(HttpMethod.GET)) {
            FullHttpResponse refusal = error(HttpResponseStatus.METHOD_NOT_ALLOWED, "Method Not Allowed\n");
            refusal.headers().set(HttpHeaderNames.ALLOW, "GET");
            send(context, keepAlive, refusal);
        } else if (probe != null) {
            probe(context, keepAlive, query, probe);
        } else if (path.equals("/health")) {
            health(context, keepAlive, query);
        } else if (path.equals("/debug/vars")) {
            send(context, keepAlive, text(HttpResponseStatus.OK, "application/json; charset=utf-8", DebugVars.json()));
        } else {
            send(context, keepAlive, text(HttpResponseStatus.OK, "application/json", health.versionJson()));
        }
    }

    private void health(ChannelHandlerContext context, boolean keepAlive, QueryStringDecoder query) {
        List<String> serializable = query.parameters().getOrDefault("serializable", List.of("false"));
        health.check(excluded(query), serializable.get(0).equals("true")).thenAccept(reason -> {
            (reason.isEmpty() ? health.passed : health.failed).increment();
            FullHttpResponse response = reason.isEmpty()
                    ? text(HttpResponseStatus.OK, PLAIN, healthBody(true, "", ""))
                    : error(HttpResponseStatus.SERVICE_UNAVAILABLE, healthBody(false, reason, health.fence()) + "\n");
            context.executor().execute(() -> send(context, keepAlive, response));
        });
    }

    /** Serves the metrics for any HTTP method, as etcd does. */
    private void metrics(ChannelHandlerContext context, boolean keepAlive, boolean gzip) {
        CompletableFuture<String> text;
        try {
            text = metrics.get();
        } catch (RejectedExecutionException busy) {
            Refusal.REPORT_QUEUE.refuse();
            send(context, keepAlive, error(HttpResponseStatus.SERVICE_UNAVAILABLE, "too many requests\n"));
            return;
        }
        text.whenComplete((body, failure) -> {
            FullHttpResponse plain = failure == null
                    ? text(HttpResponseStatus.OK, Metrics.CONTENT_TYPE, body)
                    : error(HttpResponseStatus.INTERNAL_SERVER_ERROR, failure + "\n");
            FullHttpResponse response = gzip && failure == null ? compressed(plain) : plain;
            context.executor().execute(() -> send(context, keepAlive, response));
        });
    }

    private void report(
            ChannelHandlerContext context, boolean keepAlive, CompletableFuture<Reports.Answer> pendingReport) {
        pendingReport.thenAccept(result -> {
            FullHttpResponse response =
                    text(HttpResponseStatus.valueOf(result.status()), result.contentType(), result.body());
            context.executor().execute(() -> send(context, keepAlive, response));
        });
    }

    private void probe(ChannelHandlerContext context, boolean keepAlive, QueryStringDecoder query, Probe probe) {
        probe.run(health, excluded(query)).thenAccept(report -> {
            FullHttpResponse response;
            if (report.passed()) {
                boolean verbose = query.parameters().containsKey("verbose");
                response = text(HttpResponseStatus.OK, PLAIN, (verbose ? report.lines() : "") + "ok\n");
                response.headers().set("X-Content-Type-Options", "nosniff");
            } else {
                response = error(HttpResponseStatus.SERVICE_UNAVAILABLE, report.lines() + "\n");
            }
            context.executor().execute(() -> send(context, keepAlive, response));
        });
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ServingFailures.connectionFailed(cause);
        context.close();
    }

    /** Whether the client accepts gzip, as Prometheus does. */
    private static boolean takesGzip(HttpRequest request) {
        return request.headers().getAll(HttpHeaderNames.ACCEPT_ENCODING).stream()
                .flatMap(codings -> Stream.of(codings.split(",")))
                .anyMatch(coding -> coding.strip().equals("gzip"));
    }

    private static FullHttpResponse compressed(FullHttpResponse plain) {
        ByteBuf body = plain.content();
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
            body.readBytes(gzip, body.readableBytes());
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        FullHttpResponse response = plain.replace(Unpooled.wrappedBuffer(compressed.toByteArray()));
        plain.release();
        response.headers().set(HttpHeaderNames.CONTENT_ENCODING, "gzip");
        return response;
    }

    /** Drops query parameters with malformed escapes (Go: net/url parseQuery). */
    private static String withoutMalformed(String uri) {
        int query = uri.indexOf('?') + 1;
        if (query == 0 || AccessController.isWellFormed(uri)) {
            return uri;
        }
        return Arrays.stream(uri.substring(query).split("&", -1))
                .filter(AccessController::isWellFormed)
                .collect(Collectors.joining("&", uri.substring(0, query), ""));
    }

    private static Set<String> excluded(QueryStringDecoder query) {
        return query.parameters().getOrDefault("exclude", List.of()).stream()
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toSet());
    }

    /** A fence has a field of its own, because etcd's clients compare the reason. */
    private static String healthBody(boolean healthy, String reason, String fence) {
        String detail = fence.isEmpty() ? "" : ",\"detail\":\"" + fence + "\"";
        return "{\"health\":\"%s\",\"reason\":\"%s\"%s}"
                .formatted(healthy, reason.replace("\\", "\\\\").replace("\"", "\\\""), detail);
    }

    /** Returns Go's error response for a malformed request (net/http: server.go). */
    private static FullHttpResponse refusalOf(Throwable malformed) {
        boolean tooLarge =
                malformed instanceof TooLongHttpHeaderException || malformed instanceof TooLongHttpLineException;
        return tooLarge
                ? text(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE, PLAIN, "431 Request Header Fields Too Large")
                : text(HttpResponseStatus.BAD_REQUEST, PLAIN, "400 Bad Request");
    }

    static FullHttpResponse error(HttpResponseStatus status, String body) {
        FullHttpResponse response = text(status, PLAIN, body);
        response.headers().set("X-Content-Type-Options", "nosniff");
        return response;
    }

    static FullHttpResponse text(HttpResponseStatus status, @Nullable String contentType, String body) {
        FullHttpResponse response =
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.wrappedBuffer(body.getBytes(UTF_8)));
        if (contentType != null) {
            response.headers().set(HttpHeaderNames.CONTENT_TYPE, contentType);
        }
        return response;
    }

    static void send(ChannelHandlerContext context, boolean keepAlive, FullHttpResponse response) {
        HttpUtil.setContentLength(response, response.content().readableBytes());
        HttpUtil.setKeepAlive(response, keepAlive);
        var written = context.writeAndFlush(response);
        if (!keepAlive) {
            written.addListener(ChannelFutureListener.CLOSE);
        }
    }
}
