package io.metastore.server.internal.net.peer;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** An event loop of peer connections. */
final class PeerLoop implements AutoCloseable {
    private static final long IDLE_SECONDS = 5;

    private final boolean epoll;
    private final EventLoopGroup group;
    private final EventLoop events;
    private final ExecutorService dialing;

    PeerLoop(String threadPrefix) {
        this(threadPrefix, "peer-io", true);
    }

    PeerLoop(String threadPrefix, String name, boolean preferNative) {
        epoll = preferNative && Epoll.isAvailable();
        IoHandlerFactory factory = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        group = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory(threadPrefix + name, true), factory);
        events = group.next();
        dialing = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                new DefaultThreadFactory(threadPrefix + "peer-dial", true),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    EventLoop events() {
        return events;
    }

    /** Runs the blocking steps of a connection attempt: resolving the host and reading certificates. */
    Executor dialing() {
        return dialing;
    }

    /** Runs a task on the loop, unless the loop is closed. */
    void execute(Runnable task) {
        try {
            events.execute(task);
        } catch (RejectedExecutionException closed) {
            // All connections are closed too.
        }
    }

    void schedule(Runnable task, long delayNanos) {
        execute(() -> {
            var _ = events.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        });
    }

    ServerChannel newServerChannel() {
        return epoll ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    }

    Channel newChannel() {
        return epoll ? new EpollSocketChannel() : new NioSocketChannel();
    }

    @Override
    public void close() {
        dialing.shutdownNow();
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }
}
