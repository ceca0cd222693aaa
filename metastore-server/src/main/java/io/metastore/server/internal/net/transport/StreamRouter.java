package io.metastore.server.internal.net.transport;

import io.metastore.server.internal.net.admission.HttpAdmission;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Headers.PseudoHeaderName;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.List;

/**
 * Routes each request of an HTTP/2 connection to gRPC or to the HTTP endpoints by its content type, because proxies send
 * both on one connection (etcd: grpcHandlerFunc in server/embed/serve.go). gRPC owns the connection and decodes all frames,
 * so routing a call allocates and copies nothing. Confined to the connection's event loop.
 */
final class StreamRouter extends Http2FrameListenerDecorator {
    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    /** The iterator of gRPC's header class skips these. */
    private static final List<AsciiString> UNLISTED_HEADERS = List.of(
            PseudoHeaderName.METHOD.value(),
            PseudoHeaderName.SCHEME.value(),
            PseudoHeaderName.AUTHORITY.value(),
            PseudoHeaderName.PATH.value(),
            HttpHeaderNames.TE);

    private final Http2ConnectionHandler http2;
    private final ProtocolDetector.Http http;
    private final HttpAdmission admission;
    private final MessageFrames frames;
    private final IntObjectMap<HttpStreamChannel> httpStreams = new IntObjectHashMap<>();
    private int newestStreamId;

    private StreamRouter(
            Http2ConnectionHandler http2, ProtocolDetector.Http http, HttpAdmission admission, MessageFrames frames) {
        super(http2.decoder().frameListener());
        this.http2 = http2;
        this.http = http;
        this.admission = admission;
        this.frames = frames;
    }

    static void install(
            Http2ConnectionHandler http2, ProtocolDetector.Http http, HttpAdmission admission, MessageFrames frames) {
        StreamRouter router = new StreamRouter(http2, http, admission, frames);
        http2.decoder().frameListener(router);
        http2.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                HttpStreamChannel channel = router.httpStreams.remove(stream.id());
                if (channel != null) {
                    admission.requestClosed(stream.id());
                    channel.streamClosed();
                }
            }
        });
    }

    /** Netty's decoder calls only this overload. */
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
        if (streamId > newestStreamId) {
            newestStreamId = streamId;
            if (!isGrpc(headers) || hasForbiddenOrigin(headers)) {
                openHttpStream(context, streamId, headers, endOfStream);
                return;
            }
        } else if (httpStreams.containsKey(streamId)) {
            onDataRead(context, streamId, Unpooled.EMPTY_BUFFER, 0, endOfStream); // no endpoint reads trailers
            return;
        }
        listener.onHeadersRead(context, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
    }

    @Override
    public int onDataRead(ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        HttpStreamChannel channel = httpStreams.get(streamId);
        return channel == null
                ? listener.onDataRead(context, streamId, data, padding, endOfStream)
                : padding + channel.dataRead(data, endOfStream);
    }

    private static boolean isGrpc(Http2Headers headers) {
        CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        return type != null && (GRPC.contentEquals(type) || GRPC.regionMatches(true, 0, type, 0, GRPC.length()));
    }

    /**
     * Whether the call comes from a web origin that is not allowed. It is routed to the HTTP endpoints, which reject
     * it.
     */
    private boolean hasForbiddenOrigin(Http2Headers headers) {
        CharSequence origin = headers.get(HttpHeaderNames.ORIGIN);
        return origin != null && !http.permitsGrpcFrom(origin.toString());
    }

    private void openHttpStream(
            ChannelHandlerContext context, int streamId, Http2Headers headers, boolean endOfStream) {
        if (!admission.tryOpenRequest(streamId, headers.path())) {
            var _ = http2.resetStream(context, streamId, Http2Error.REFUSED_STREAM.code(), context.newPromise());
            return;
        }
        Http2Stream stream = http2.connection().stream(streamId);
        frames.exempt(stream);
        HttpStreamChannel channel = new HttpStreamChannel(context, http2, stream, admission);
        httpStreams.put(streamId, channel);
        var _ = context.channel().eventLoop().register(channel); // synchronous on the event loop
        http.http2Stream(channel);
        channel.headersRead(copy(headers), endOfStream);
    }

    private static Http2Headers copy(Http2Headers grpcHeaders) {
        Http2Headers headers = new DefaultHttp2Headers(false);
        grpcHeaders.forEach(header -> headers.add(header.getKey(), header.getValue()));
        for (AsciiString name : UNLISTED_HEADERS) {
            CharSequence value = grpcHeaders.get(name);
            if (value != null) {
                headers.set(name, value);
            }
        }
        return headers;
    }
}
