package io.metastore.server.internal.net.peer;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.peer.PeerAnswer;
import io.metastore.api.peer.PeerCall;
import io.metastore.api.peer.PeerGrpc;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.net.URI;

/** The dialing side of the gRPC peer protocol, for HTTP/2 proxies. */
final class GrpcStream extends ClientCall.Listener<PeerAnswer> implements PeerStream {
    static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

    private final PeerLoop loop;
    private final Events events;
    private final ManagedChannel channel;
    private final ClientCall<PeerCall, PeerAnswer> call;

    GrpcStream(PeerDialer dialer, URI url, PeerLoop loop, int maxMessageBytes, Events events) {
        this.loop = loop;
        this.events = events;
        this.channel = dialer.channelTo(url)
                .eventLoopGroup(loop.events())
                .channelFactory(() -> {
                    Channel socket = loop.newChannel();
                    dialer.monitor(url, socket);
                    return reportingProgress(socket, events);
                })
                .directExecutor()
                .withOption(ChannelOption.TCP_NODELAY, true)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(maxMessageBytes)
                .build();
        this.call = channel.newCall(PeerGrpc.getConnectMethod(), CallOptions.DEFAULT);
    }

    private static Channel reportingProgress(Channel socket, Events events) {
        socket.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object bytes) {
                events.progressed();
                context.fireChannelRead(bytes);
            }
        });
        return socket;
    }

    GrpcStream start(PeerHeaders headers) {
        call.start(this, headers.toMetadata());
        call.request(Integer.MAX_VALUE);
        return this;
    }

    @Override
    public void send(long id, String method, byte[] body) {
        call.sendMessage(PeerCall.newBuilder()
                .setId(id)
                .setMethod(method)
                .setBody(UnsafeByteOperations.unsafeWrap(body))
                .setBodyCrc32C(GrpcInbound.crc32c(body))
                .build());
    }

    @Override
    public boolean isDrained() {
        return call.isReady();
    }

    @Override
    public void close() {
        call.cancel("closed", null);
        channel.shutdownNow();
    }

    @Override
    public void onHeaders(Metadata headers) {
        loop.execute(
                headers.containsKey(PeerHeaders.KEY_PROOF)
                        ? events::opened
                        : () -> events.closed(Handshake.OLD_BUILD, false));
    }

    @Override
    public void onMessage(PeerAnswer response) {
        loop.execute(() -> {
            if (response.hasFailure()) {
                events.failed(response.getId(), PeerException.of(response.getFailure()));
            } else {
                events.answered(response.getId(), response.getBody().toByteArray());
            }
        });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        loop.execute(() -> events.closed(status, false));
    }
}
