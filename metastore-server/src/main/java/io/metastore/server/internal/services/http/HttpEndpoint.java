package io.metastore.server.internal.services.http;

import io.metastore.server.internal.net.transport.ProtocolDetector;
import io.metastore.server.internal.net.transport.ServerStopping;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.DefaultHttp2GoAwayFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP pipeline of a port, which leads to the gateway or the {@link RequestHandler}.
 */
public final class HttpEndpoint implements ProtocolDetector.Http {
    private static final int MAX_BODY_BYTES = 2 << 20;
    private static final int MAX_HEADER_BYTES = 16 << 10;
    private static final int MAX_LINE_BYTES = 4 << 10;
    private static final int MAX_CHUNK_BYTES = 8 << 10;
    private static final int MAX_STREAMS = 100;
    private static final int STREAM_WINDOW_BYTES = 1 << 20;

    private final RequestHandler handler;
    private final OriginPolicy origins;
    private final boolean metricsOnly;
    private final @Nullable Supplier<ChannelHandler> gateway;
    private final @Nullable Site site;

    private HttpEndpoint(
            RequestHandler handler,
            OriginPolicy origins,
            boolean metricsOnly,
            @Nullable Supplier<ChannelHandler> gateway,
            @Nullable Site site) {
        this.handler = handler;
        this.origins = origins;
        this.metricsOnly = metricsOnly;
        this.gateway = gateway;
        this.site = site;
    }

    /**
     * Serves all endpoints of a client port.
     * @param gateway creates a per-connection handler that serves {@code /v3/} and passes on other
     * requests; null if the gateway is disabled
     * @param metrics renders the metrics; must not do so on the calling thread
     */
    public static HttpEndpoint ofClients(
            Health health,
            OriginPolicy origins,
            @Nullable Supplier<ChannelHandler> gateway,
            Reports reports,
            Supplier<CompletableFuture<String>> metrics) {
        return new HttpEndpoint(new RequestHandler(health, metrics, reports), origins, false, gateway, null);
    }

    /**
     * Serves only metrics and health, for {@code --listen-metrics-urls}.
     */
    public static HttpEndpoint ofMetrics(
            Health health, OriginPolicy origins, Supplier<CompletableFuture<String>> metrics) {
        return new HttpEndpoint(new RequestHandler(health, metrics, null), origins, true, null, null);
    }

    /** Returns a client endpoint that also serves the site. */
    public HttpEndpoint with(Site site) {
        return new HttpEndpoint(handler, origins, metricsOnly, gateway, site);
    }

    @Override
    public void http1(Channel channel) {
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        channel.pipeline()
                .addLast(http1Codec())
                .addLast(new LastResponse())
                .addLast(new OneRequestAtATime())
                .addLast(new AbsoluteForm());
        serve(channel);
    }

    /** Like Go's server, accepts a header line that ends in LF alone. The lines that delimit chunks still need CRLF. */
    static HttpServerCodec http1Codec() {
        return new HttpServerCodec(new HttpDecoderConfig()
                .setMaxInitialLineLength(MAX_LINE_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setMaxChunkSize(MAX_CHUNK_BYTES)
                .setStrictLineParsing(false));
    }

    private void serve(Channel channel) {
        channel.pipeline().addLast(new HttpDeadlines(), new AccessController(origins, site, metricsOnly));
        if (site != null) {
            site.addHandlers(channel.pipeline());
        }
        if (gateway != null) {
            channel.pipeline().addLast(gateway.get());
        }
        channel.pipeline()
                .addLast(new BodyDropper())
                .addLast(new HttpObjectAggregator(MAX_BODY_BYTES))
                .addLast(handler);
    }

    @Override
    public void http2(Channel channel) {
        Http2Settings settings = Http2Settings.defaultSettings()
                .initialWindowSize(STREAM_WINDOW_BYTES)
                .maxConcurrentStreams(MAX_STREAMS)
                .maxHeaderListSize(MAX_HEADER_BYTES);
        channel.pipeline()
                .addLast(Http2FrameCodecBuilder.forServer()
                        .initialSettings(settings)
                        .build())
                .addLast(new Http2MultiplexHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel stream) {
                        http2Stream(stream);
                    }
                }))
                .addLast(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void userEventTriggered(ChannelHandlerContext context, Object event) {
                        if (event == ServerStopping.INSTANCE) {
                            // Requests that are already on their way are still served.
                            context.writeAndFlush(
                                    new DefaultHttp2GoAwayFrame(Http2Error.NO_ERROR).setExtraStreamIds(MAX_STREAMS));
                        }
                        context.fireUserEventTriggered(event);
                    }

                    // Usually a connection reset. Netty would log an unhandled exception with its full stack trace.
                    @Override
                    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                        ServingFailures.connectionFailed(cause);
                        context.close();
                    }
                });
    }

    @Override
    public void http2Stream(Channel stream) {
        stream.pipeline().addLast(new Http2StreamFrameToHttpObjectCodec(true));
        serve(stream);
    }

    @Override
    public boolean permitsGrpcFrom(String origin) {
        return !metricsOnly && origins.lists(origin);
    }

    /** Discards a request body as it arrives. The remaining endpoints read none, and it may be large. */
    private static final class BodyDropper extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof HttpContent && !(message instanceof LastHttpContent)) {
                ReferenceCountUtil.release(message);
            } else {
                context.fireChannelRead(message);
            }
        }
    }
}
