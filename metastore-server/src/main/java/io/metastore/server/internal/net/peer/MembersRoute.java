package io.metastore.server.internal.net.peer;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.net.transport.ProtocolDetector;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.metastore.storage.backup.ClusterJson;
import io.metastore.storage.cluster.Member;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Serves {@code GET /members} on the peer port, after its TLS checks (etcd: etcdhttp/peer.go). Start scripts poll it, because it
 * needs no quorum.
 *
 * <p>The response lacks the header {@code X-Etcd-Cluster-ID}. A joining etcd exits without it, instead of taking the place of a member.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class MembersRoute implements ProtocolDetector.Http {
    private static final long TIMEOUT_SECONDS = 10;

    private record Response(HttpResponseStatus status, String body) {
        AsciiString type() {
            return status.equals(HttpResponseStatus.OK)
                    ? HttpHeaderValues.APPLICATION_JSON
                    : HttpHeaderValues.TEXT_PLAIN;
        }

        ByteBuf content() {
            return Unpooled.copiedBuffer(body + "\n", StandardCharsets.UTF_8);
        }
    }

    private final ClusterView cluster;

    private final BooleanSupplier requiresSecret;

    MembersRoute(ClusterView cluster, BooleanSupplier requiresSecret) {
        this.requiresSecret = requiresSecret;
        this.cluster = cluster;
    }

    private Response respond(boolean isGet, String target, Predicate<AsciiString> hasHeader) {
        if (!isGet || !(target.equals("/members") || target.startsWith("/members?"))) {
            // Not 403, which tells an etcd that it was removed.
            return new Response(HttpResponseStatus.NOT_FOUND, "this is a peer port, which serves only GET /members");
        }
        // A page can omit Origin if its own name leads to this member, but it cannot remove Accept-Language.
        if (hasHeader.test(HttpHeaderNames.ORIGIN) || hasHeader.test(HttpHeaderNames.ACCEPT_LANGUAGE)) {
            return new Response(
                    HttpResponseStatus.FORBIDDEN,
                    "the peer port serves no request with a browser's Origin or Accept-Language");
        }
        if (requiresSecret.getAsBoolean()) {
            return new Response(HttpResponseStatus.FORBIDDEN, "the cluster has a peer secret; use etcdctl member list");
        }
        if (cluster.isAlone()) {
            return new Response(HttpResponseStatus.FORBIDDEN, String.valueOf(Handshake.NO_MEMBER.getDescription()));
        }
        MembersResponse list = cluster.members();
        if (list.getMembersCount() == 0) {
            return new Response(HttpResponseStatus.SERVICE_UNAVAILABLE, "this server has no member list yet");
        }
        return new Response(
                HttpResponseStatus.OK,
                list.getMembersList().stream()
                        .map(member -> ClusterJson.member(Member.fromProto(member)))
                        .collect(Collectors.joining(",", "[", "]")));
    }

    /** Responds to the first request, and closes the connection. */
    @Override
    public void http1(Channel channel) {
        Future<?> timeout = channel.eventLoop().schedule(() -> channel.close(), TIMEOUT_SECONDS, TimeUnit.SECONDS);
        channel.closeFuture().addListener(closed -> timeout.cancel(false));
        channel.pipeline().addLast(new HttpServerCodec(), new SimpleChannelInboundHandler<HttpObject>() {
            private boolean responded;

            @Override
            protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
                if (responded || !(message instanceof HttpRequest request)) {
                    return;
                }
                responded = true;
                boolean isGet =
                        request.decoderResult().isSuccess() && request.method().equals(HttpMethod.GET);
                Response response = respond(isGet, request.uri(), request.headers()::contains);
                FullHttpResponse http =
                        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, response.status, response.content());
                http.headers()
                        .set(HttpHeaderNames.CONTENT_TYPE, response.type())
                        .setInt(HttpHeaderNames.CONTENT_LENGTH, http.content().readableBytes())
                        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
                context.writeAndFlush(http).addListener(ChannelFutureListener.CLOSE);
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                ServingFailures.connectionFailed(cause);
                context.close();
            }
        });
    }

    /** Responds to the GET requests on a gRPC connection, because curl chooses HTTP/2 over TLS. */
    void install(Http2ConnectionHandler grpc) {
        grpc.decoder()
                .frameListener(new Http2FrameListenerDecorator(grpc.decoder().frameListener()) {
                    @Override
                    public void onHeadersRead(
                            ChannelHandlerContext context,
                            int streamId,
                            Http2Headers headers,
                            int dependency,
                            short weight,
                            boolean exclusive,
                            int padding,
                            boolean endOfStream)
                            throws Http2Exception {
                        if (!endOfStream || !HttpMethod.GET.asciiName().contentEquals(headers.method())) {
                            listener.onHeadersRead(
                                    context, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
                            return;
                        }
                        Response response =
                                respond(true, String.valueOf(headers.path()), name -> headers.get(name) != null);
                        Http2Headers head = new DefaultHttp2Headers()
                                .status(response.status.codeAsText())
                                .set(HttpHeaderNames.CONTENT_TYPE, response.type());
                        grpc.encoder().writeHeaders(context, streamId, head, 0, false, context.newPromise());
                        grpc.encoder().writeData(context, streamId, response.content(), 0, true, context.newPromise());
                    }
                });
    }

    /** Not called, because gRPC owns every HTTP/2 connection of the peer port. */
    @Override
    public void http2(Channel channel) {
        channel.close();
    }

    @Override
    public void http2Stream(Channel stream) {
        stream.close();
    }
}
