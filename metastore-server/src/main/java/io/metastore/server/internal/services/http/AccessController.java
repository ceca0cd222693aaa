package io.metastore.server.internal.services.http;

import static io.metastore.server.internal.services.http.RequestHandler.PLAIN;
import static io.metastore.server.internal.services.http.RequestHandler.text;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/**
 * The first handler of every HTTP request (etcd: accessController in server/embed/serve.go). It
 * handles the gateway's legacy prefix, and applies the {@link OriginPolicy}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class AccessController extends ChannelDuplexHandler {
    private static final String OLD_PREFIX = "/v3beta/";

    private final OriginPolicy origins;

    private final @Nullable Site site;
    private final boolean metricsOnly;
    private @Nullable String origin;
    private boolean swallowing;

    /**
     * @param site gets no CORS headers
     * @param metricsOnly whether the port serves only metrics and probes. As in etcd, it then sends CORS headers to no one, and
     *     ignores the whitelist for clients other than browsers.
     */
    AccessController(OriginPolicy origins, @Nullable Site site, boolean metricsOnly) {
        this.origins = origins;
        this.metricsOnly = metricsOnly;
        this.site = site;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpRequest request) {
            FullHttpResponse reply = responseTo(context, request);
            swallowing = reply != null;
            if (reply != null) {
                send(context, request, reply);
            }
        }
        if (swallowing && (message instanceof HttpRequest || message instanceof HttpContent)) {
            ReferenceCountUtil.release(message);
        } else {
            context.fireChannelRead(message);
        }
    }

    /** Returns an immediate response, or null if the request may proceed. */
    private @Nullable FullHttpResponse responseTo(ChannelHandlerContext context, HttpRequest request) {
        origin = null;
        if (request.decoderResult().isFailure()) {
            return null;
        }
        String host = request.headers().get(HttpHeaderNames.HOST);
        if (host == null
                && !isHttp2Stream(context.channel())
                && request.protocolVersion().equals(HttpVersion.HTTP_1_1)) {
            FullHttpResponse refusal =
                    text(HttpResponseStatus.BAD_REQUEST, PLAIN, "400 Bad Request: missing required Host header");
            HttpUtil.setKeepAlive(refusal, false);
            return refusal;
        }
        if (request.uri().startsWith(OLD_PREFIX)) {
            request.setUri("/v3/" + request.uri().substring(OLD_PREFIX.length()));
        }
        String path = pathOf(request.uri());
        if (!isWellFormed(path)) {
            return text(HttpResponseStatus.BAD_REQUEST, PLAIN, "400 Bad Request");
        }
        String name = nameOf(host == null ? "" : host);
        boolean secured = isSecured(context.channel());
        if (!secured && !metricsOnly && !origins.isWhitelisted(name)) {
            return unknownHost(name);
        }
        boolean cors = site == null || !site.serves(request.uri());
        origin = cors && !metricsOnly ? origins.corsOrigin(request.headers()) : null;
        if (cors && !metricsOnly && request.method().equals(HttpMethod.OPTIONS)) {
            return new DefaultFullHttpResponse(request.protocolVersion(), HttpResponseStatus.OK, Unpooled.EMPTY_BUFFER);
        }
        if (cors && !origins.permits(request.headers(), secured)) {
            return text(
                    HttpResponseStatus.FORBIDDEN,
                    PLAIN,
                    "403 Forbidden: the request's Origin is not listed in --cors\n");
        }
        if (!secured && origins.mayBeRebound(request, name, cors)) {
            // A list without "*" would refuse the probes and programs that use the member's address.
            return unknownHost("*," + name);
        }
        String clean = CleanPath.of(path);
        return clean.equals(path)
                ? null
                : redirect(request, clean + request.uri().substring(path.length()));
    }

    private static FullHttpResponse unknownHost(String whitelist) {
        return RequestHandler.error(
                HttpResponseStatus.MISDIRECTED_REQUEST,
                unknownHostMessage('"' + whitelist.replace("\\", "\\\\").replace("\"", "\\\"") + '"'));
    }

    /** An HTTP/2 stream has its own pipeline; the TLS handler is in the connection's pipeline. */
    private static boolean isSecured(Channel channel) {
        Channel connection = isHttp2Stream(channel) ? channel.parent() : channel;
        return connection.pipeline().get(SslHandler.class) != null;
    }

    private static boolean isHttp2Stream(Channel channel) {
        return channel.parent() != null && !(channel.parent() instanceof ServerChannel);
    }

    private static String pathOf(String uri) {
        int query = uri.indexOf('?');
        return query < 0 ? uri : uri.substring(0, query);
    }

    static boolean isWellFormed(String escaped) {
        for (int at = escaped.indexOf('%'); at >= 0; at = escaped.indexOf('%', at + 1)) {
            if (at + 2 >= escaped.length()
                    || Character.digit(escaped.charAt(at + 1), 16) < 0
                    || Character.digit(escaped.charAt(at + 2), 16) < 0) {
                return false;
            }
        }
        return true;
    }

    private static FullHttpResponse redirect(HttpRequest request, String target) {
        boolean page =
                request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
        String link = target.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&#34;")
                .replace("'", "&#39;");
        FullHttpResponse response = text(
                HttpResponseStatus.TEMPORARY_REDIRECT,
                PLAIN,
                page ? "<a href=\"%s\">Temporary Redirect</a>.\n\n".formatted(link) : "");
        response.headers().set(HttpHeaderNames.LOCATION, target);
        if (page) {
            response.headers().set(HttpHeaderNames.CONTENT_TYPE, "text/html; charset=utf-8");
        } else {
            response.headers().remove(HttpHeaderNames.CONTENT_TYPE);
        }
        return response;
    }

    /** Strips the port (Go: net.SplitHostPort). Returns text that is not host:port unchanged. */
    static String nameOf(String host) {
        int colon = host.lastIndexOf(':');
        boolean bracketed = host.startsWith("[");
        int end = bracketed ? host.indexOf(']') : colon;
        boolean split = bracketed ? end == colon - 1 : host.indexOf(':') == colon;
        if (colon < 0 || end < 0 || !split) {
            return host;
        }
        return bracketed ? host.substring(1, end) : host.substring(0, colon);
    }

    private void send(ChannelHandlerContext context, HttpRequest request, FullHttpResponse response) {
        boolean keepAlive = HttpUtil.isKeepAlive(request) && HttpUtil.isKeepAlive(response);
        HttpUtil.setContentLength(response, response.content().readableBytes());
        HttpUtil.setKeepAlive(response, keepAlive);
        allow(response);
        var written = context.writeAndFlush(response);
        if (!keepAlive) {
            written.addListener(ChannelFutureListener.CLOSE);
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof HttpResponse response && !response.status().equals(HttpResponseStatus.CONTINUE)) {
            allow(response);
        }
        context.write(message, promise);
    }

    private void allow(HttpResponse response) {
        if (origin != null) {
            response.headers()
                    .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "POST, GET, OPTIONS, PUT, DELETE")
                    .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin)
                    .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "accept, content-type, authorization");
        }
    }

    private static String unknownHostMessage(String host) {
        return """

                etcd received your request, but the Host header was unrecognized.

                To fix this, choose one of the following options:
                - Enable TLS, then any HTTPS request will be allowed.
                - Add the hostname you want to use to the whitelist in settings.
                  - e.g. etcd --host-whitelist %s

                This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).

                """.formatted(host);
    }
}
