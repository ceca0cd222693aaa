package io.metastore.bench.client.http2;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The single event loop on which our own client's connections run. */
public final class ClientEventLoop implements AutoCloseable {
    /** A flow-control window large enough that it never blocks the server. */
    private static final int WINDOW_BYTES = 1 << 30;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final MultiThreadIoEventLoopGroup group;
    private final EventLoop loop;

    public ClientEventLoop() {
        IoHandlerFactory io = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        group = new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("load", true), io);
        loop = group.next();
    }

    /** Opens a connection, and returns once the server's settings are known. */
    public Http2Connection connect(Endpoint endpoint) {
        Http2Connection connection = new Http2Connection(endpoint.toString(), WINDOW_BYTES);
        CompletableFuture<Http2Connection> ready = connection.ready();
        var _ = new Bootstrap()
                .group(loop)
                .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) TIMEOUT.toMillis())
                .handler(connection)
                .connect(endpoint.host(), endpoint.port())
                .addListener(connected -> {
                    if (!connected.isSuccess()) {
                        ready.completeExceptionally(connected.cause());
                    }
                });
        return get(ready, TIMEOUT);
    }

    /** Runs the task on the event loop and waits for its result. */
    public <T> T call(Callable<T> task) {
        return get(loop.submit(task), TIMEOUT);
    }

    public void run(Runnable task) {
        get(loop.submit(task), TIMEOUT);
    }

    /** Runs the task on the event loop after a delay. */
    public void schedule(Runnable task, long delayNanos) {
        var _ = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        group.shutdownGracefully(0, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).awaitUninterruptibly(TIMEOUT.toMillis());
    }

    private static <T> T get(Future<T> future, Duration limit) {
        try {
            return future.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new IllegalStateException("no response within " + limit.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
