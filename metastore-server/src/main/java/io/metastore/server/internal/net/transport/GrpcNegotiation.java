package io.metastore.server.internal.net.transport;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.metastore.server.internal.base.scheduler.ClientConnection;
import io.metastore.server.internal.net.admission.HttpAdmission;
import io.metastore.server.internal.net.admission.StreamAdmission;
import io.metastore.server.internal.net.tls.InboundTls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.AsciiString;
import java.time.Duration;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Hands HTTP/2 connections to grpc-java. It uses the internal interface of gRPC's own
 * transport security modules. That interface is unstable, but it is the only way to share a port
 * without faking a connection.
 */
public final class GrpcNegotiation implements InternalProtocolNegotiator.ProtocolNegotiator {
    /** The common name or URI of a client's verified certificate. */
    public static final Attributes.Key<String> CERTIFIED_NAME = Attributes.Key.create("metastore-common-name");

    private final ProtocolDetector.Offer offer;
    private final BiConsumer<Channel, Http2ConnectionHandler> admission;
    private final Duration minPingInterval;

    /**
     * @param admission installs the limits on a connection's calls
     * @param minPingInterval the interval that the gRPC server enforces, from which TLS connections are exempt
     */
    public GrpcNegotiation(
            ProtocolDetector.Offer offer,
            BiConsumer<Channel, Http2ConnectionHandler> admission,
            Duration minPingInterval) {
        this.offer = offer;
        this.admission = admission;
        this.minPingInterval = minPingInterval;
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
        return new ProtocolDetector(
                offer, (context, session, certifiedName) -> takeOver(handler, context, session, certifiedName));
    }

    private void takeOver(
            GrpcHttp2ConnectionHandler handler,
            ChannelHandlerContext context,
            @Nullable SSLSession session,
            @Nullable String certifiedName) {
        Channel channel = context.channel();
        admission.accept(channel, handler); // first, so that it sees only the frames that are routed to gRPC
        InboundTls tls = offer.tls();
        String certificate =
                certifiedName != null || session == null || tls == null ? certifiedName : tls.describeClient(session);
        Attributes.Builder attributes = Attributes.newBuilder()
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, channel.remoteAddress())
                .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, channel.localAddress())
                .set(CallOrigin.OF_CONNECTION, CallOrigin.ofConnection(channel.remoteAddress(), certificate))
                .set(ClientConnection.KEY, new ClientConnection(channel.eventLoop()))
                .set(ConnectionBuffers.OF_CONNECTION, ConnectionBuffers.install(channel));
        StreamAdmission streams = StreamAdmission.of(channel);
        if (streams != null) {
            attributes.set(StreamAdmission.KEY, streams);
        }
        if (session != null) {
            attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session);
            handler.decoder().frameListener(new PingAllowance(handler.decoder().frameListener(), minPingInterval));
        }
        if (certifiedName != null) {
            attributes.set(CERTIFIED_NAME, certifiedName);
        }
        WriteCoalescingHandler output = new WriteCoalescingHandler();
        channel.pipeline().addBefore(context.name(), null, output);
        handler.decoder().frameListener(new BandwidthProbes(handler.decoder().frameListener(), output));
        MessageFrames frames = new MessageFrames(handler.connection());
        channel.pipeline().addBefore(context.name(), null, frames);

        if (offer.http() != null) {
            StreamRouter.install(handler, offer.http(), new HttpAdmission(channel), frames);
        }
        ResetLimit.install(handler); // last, so that it sees HTTP requests too
        channel.pipeline().replace(context.name(), null, handler);
        handler.encoder().lifecycleManager(new ClosedStreamWrites(handler)); // after the handler has set itself
        handler.connection()
                .addListener(new RetryableClose(
                        channel.pipeline().context(handler), handler.encoder().frameWriter()));
        handler.handleProtocolNegotiationCompleted(attributes.build(), null);
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of("http");
    }

    @Override
    public void close() {}
}
