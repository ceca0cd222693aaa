package io.metastore.server.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds how many connections are open at a time, of all listening sockets together in whose pipelines it is. When there are as
 * many, none is accepted until one ends: who comes then waits in the system's queue, where he takes no file descriptor (etcd:
 * client/pkg/transport/limit_listen.go).
 *
 * <p>The sockets share one event loop, which accepts; connections end on any thread. Where several sockets begin to accept
 * again at the same time, each may take one.
 */
@Sharable
public final class ConnectionLimit extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimit.class);
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final int most;
    private final ChannelGroup sockets = new DefaultChannelGroup("listening", ImmediateEventExecutor.INSTANCE);
    private final ChannelFutureListener onEnd = closed -> ended();

    /** When the log may have its next line, since anybody can bring them about. The sockets' event loop. */
    private long nextLineNanos = System.nanoTime();

    private final Object lock = new Object();

    @GuardedBy("lock")
    private int open;

    public ConnectionLimit(int most) {
        this.most = most;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext socket) {
        sockets.add(socket.channel());
    }

    @Override
    public void channelRead(ChannelHandlerContext socket, Object accepted) {
        if (fillsUp()) {
            tell(socket.channel());
        }
        ((Channel) accepted).closeFuture().addListener(onEnd);
        socket.fireChannelRead(accepted);
    }

    /** Counts one more, and says whether there is room for no other. */
    private boolean fillsUp() {
        synchronized (lock) {
            open++;
            if (open < most) {
                return false;
            }
            accept(false);
            return true;
        }
    }

    private void ended() {
        synchronized (lock) {
            open--;
            if (open == most - 1) {
                accept(true);
            }
        }
    }

    /** Under the lock, so that the last word is that of the last change. */
    private void accept(boolean further) {
        for (Channel socket : sockets) {
            socket.config().setAutoRead(further);
        }
    }

    private void tell(Channel socket) {
        long now = System.nanoTime();
        if (now - nextLineNanos >= 0) {
            nextLineNanos = now + PAUSE_NANOS;
            LOG.warn(
                    "too many connections, further ones wait until others end address={} open={}",
                    socket.localAddress(),
                    most);
        }
    }
}
