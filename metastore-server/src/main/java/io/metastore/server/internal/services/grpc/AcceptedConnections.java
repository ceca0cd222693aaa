package io.metastore.server.internal.services.grpc;

import io.metastore.server.internal.net.transport.ServerStopping;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Tracks accepted connections so that shutdown can close them abruptly. Pending calls then fail
 * with UNAVAILABLE, which clients retry on another member. gRPC's own shutdown would fail them with
 * CANCELLED, which clients do not retry.
 */
@Sharable
final class AcceptedConnections extends ChannelInboundHandlerAdapter {
    private final ChannelGroup open = new DefaultChannelGroup("connections", ImmediateEventExecutor.INSTANCE);

    /** Synchronized, because the connection may serve a request before this thread has added it. */
    @Override
    public synchronized void channelRead(ChannelHandlerContext listener, Object accepted) {
        listener.fireChannelRead(accepted);
        open.add((Channel) accepted); // only now does it have the event loop that a stop needs
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext listener, Throwable cause) {
        ServingFailures.ACCEPT.report(cause);
        listener.fireExceptionCaught(cause); // Netty pauses the listener
    }

    /** Notifies the HTTP handlers of each connection, ahead of gRPC's request to close it. */
    synchronized void announceStop() {
        open.forEach(connection -> connection.pipeline().fireUserEventTriggered(ServerStopping.INSTANCE));
    }

    void awaitClosed(Duration timeout) throws InterruptedException {
        open.newCloseFuture().await(timeout.toMillis());
    }

    /**
     * Closes all connections and waits up to one second for that.
     */
    void cut() {
        for (Channel connection : open) {
            ChannelHandlerContext outermost = connection.pipeline().firstContext();
            if (outermost == null) {
                connection.close();
            } else {
                // Bypasses gRPC's handlers, which would send GOAWAY and wait for calls to finish.
                outermost.close();
            }
        }
        open.newCloseFuture().awaitUninterruptibly(1, TimeUnit.SECONDS);
    }
}
