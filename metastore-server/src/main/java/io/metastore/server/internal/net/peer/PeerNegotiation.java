package io.metastore.server.internal.net.peer;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.metastore.server.internal.net.tls.InboundTls;
import io.metastore.server.internal.net.transport.ProtocolDetector;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AsciiString;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Routes a peer connection to the framed protocol or to gRPC by its {@link Preface}. {@link ProtocolDetector} runs
 * first, so both protocols get the same TLS and certificate checks.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class PeerNegotiation implements InternalProtocolNegotiator.ProtocolNegotiator {
    private static final long HANDSHAKE_SECONDS = 10;

    /** Whether the caller on a gRPC connection has presented a trusted certificate. */
    static final Attributes.Key<Boolean> VERIFIED = Attributes.Key.create("metastore-verified-peer");

    /** Creates the handler of a framed connection, which cancels the timeout after its handshake. */
    interface Framed {
        ChannelHandler create(Channel channel, boolean verified, Future<?> timeout);
    }

    private final ProtocolDetector.Offer offer;
    private final MembersRoute members;
    private final Framed framed;

    PeerNegotiation(ProtocolDetector.Offer offer, MembersRoute members, Framed framed) {
        this.members = members;
        this.offer = offer;
        this.framed = framed;
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        InboundTls tls = offer.tls();
        boolean verifies = tls != null && tls.verifiesClients();
        return new ProtocolDetector(
                offer,
                (context, session, certifiedName) -> context.pipeline()
                        .replace(
                                context.name(),
                                null,
                                new Router(context.channel(), grpc, verifies && session != null)));
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of("http");
    }

    @Override
    public void close() {}

    private final class Router extends ChannelInboundHandlerAdapter {
        private final GrpcHttp2ConnectionHandler grpc;
        private final Future<?> timeout;
        private final boolean verified;
        private int matched;

        Router(Channel channel, GrpcHttp2ConnectionHandler grpc, boolean verified) {
            this.grpc = grpc;
            this.verified = verified;
            this.timeout = channel.eventLoop().schedule(() -> channel.close(), HANDSHAKE_SECONDS, TimeUnit.SECONDS);
            channel.closeFuture().addListener(closed -> timeout.cancel(false));
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf input = (ByteBuf) message;
            while (matched < Preface.OFFER.length
                    && input.isReadable()
                    && input.getByte(input.readerIndex()) == Preface.OFFER[matched]) {
                input.skipBytes(1);
                matched++;
            }
            if (matched == Preface.OFFER.length) {
                useFrames(context);
                context.fireChannelRead(input);
            } else if (input.isReadable()) {
                timeout.cancel(false);
                members.install(grpc);
                context.pipeline().replace(this, null, grpc);
                grpc.handleProtocolNegotiationCompleted(
                        Attributes.newBuilder()
                                .set(VERIFIED, verified)
                                .set(
                                        Grpc.TRANSPORT_ATTR_REMOTE_ADDR,
                                        context.channel().remoteAddress())
                                .build(),
                        null);
                context.fireChannelRead(
                        Unpooled.wrappedBuffer(Unpooled.copiedBuffer(Preface.OFFER, 0, matched), input));
            } else {
                input.release();
            }
        }

        private void useFrames(ChannelHandlerContext context) {
            // The later handlers wait for gRPC's negotiation. gRPC sees the close through the channel's close future.
            while (context.pipeline().last() != this) {
                context.pipeline().removeLast();
            }
            context.writeAndFlush(Unpooled.copyInt(Preface.ACCEPT));
            context.pipeline().replace(this, null, framed.create(context.channel(), verified, timeout));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            ServingFailures.connectionFailed(cause);
            context.close();
        }
    }
}
