package io.metastore.server.internal.services.grpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.metastore.api.EtcdError;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.util.function.BooleanSupplier;

/**
 * Rejects all client input between a member's fatal error and the end of its shutdown. It works below the protocols, so it
 * covers every route: a connection is closed when it sends anything, as if the process had exited, and an in-process call
 * fails with UNAVAILABLE.
 *
 * <p>Add it to the pipeline of each listening socket, and as an interceptor to the in-process server.
 */
@Sharable
final class FailureGate extends ChannelInboundHandlerAdapter implements ServerInterceptor {
    private final BooleanSupplier failed;

    FailureGate(BooleanSupplier failed) {
        this.failed = failed;
    }

    @Override
    public void channelRead(ChannelHandlerContext listener, Object accepted) {
        ((Channel) accepted).pipeline().addFirst(new ConnectionGate());
        listener.fireChannelRead(accepted);
    }

    private final class ConnectionGate extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext connection, Object bytes) {
            if (failed.getAsBoolean()) {
                ReferenceCountUtil.release(bytes);
                var _ = connection.close();
            } else {
                connection.fireChannelRead(bytes);
            }
        }
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (failed.getAsBoolean()) {
            call.close(EtcdError.STOPPED.status(), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        // Another thread may be writing to an open call, so its input is only dropped. The shutdown closes it.
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onMessage(Q message) {
                if (!failed.getAsBoolean()) {
                    super.onMessage(message);
                }
            }

            @Override
            public void onHalfClose() {
                if (!failed.getAsBoolean()) {
                    super.onHalfClose();
                }
            }
        };
    }
}
