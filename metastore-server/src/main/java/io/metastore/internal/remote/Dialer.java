package io.metastore.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.internal.remote.CallException.Stage;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Opens channels that share one event loop. Their callbacks run on that loop and must not block. */
final class Dialer implements AutoCloseable {
    /** A fixed window, because gRPC's tuning sends a ping with every burst of responses. */
    private static final int WINDOW_BYTES = 2 << 20;

    private final ClientTls tls;
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("metastore-client-io", true),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

    @GuardedBy("this")
    private final List<ManagedChannel> channels = new ArrayList<>();

    @GuardedBy("this")
    private boolean closed;

    Dialer(ClientTls tls) {
        this.tls = tls;
    }

    /** Returns a channel that connects with its first call, or throws {@link CallException}. */
    synchronized ManagedChannel open(Endpoint endpoint) {
        if (closed) {
            throw CallException.closed();
        }
        try {
            // Without a service config, gRPC repeats only calls that HTTP/2 proves unprocessed, as after a proxy's
            // GOAWAY.
            NettyChannelBuilder builder = builderFor(endpoint)
                    .disableServiceConfigLookUp()
                    .eventLoopGroup(loop)
                    .channelType(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
                    .directExecutor()
                    .flowControlWindow(WINDOW_BYTES)
                    .maxInboundMessageSize(Integer.MAX_VALUE);
            ManagedChannel channel =
                    (endpoint.tls() ? builder.sslContext(tls.context()) : builder.usePlaintext()).build();
            channels.removeIf(ManagedChannel::isTerminated);
            channels.add(channel);
            return channel;
        } catch (IllegalArgumentException unusable) {
            throw CallException.unavailable(String.valueOf(unusable.getMessage()), Stage.UNROUTABLE);
        }
    }

    @SuppressWarnings("deprecation") // the alternative is to register a JVM-wide resolver
    private static NettyChannelBuilder builderFor(Endpoint endpoint) {
        return URI.create(endpoint.toString()).getHost() == null
                ? NettyChannelBuilder.forTarget("host:///")
                        .nameResolverFactory(new HostLookup.Of(endpoint.host(), endpoint.port()))
                : NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port());
    }

    /** Fails all calls in flight. The event loop must outlive the channels, because it reports those failures. */
    @Override
    public void close() {
        List<ManagedChannel> open;
        synchronized (this) {
            closed = true;
            open = List.copyOf(channels);
        }
        open.forEach(ManagedChannel::shutdownNow);
        try {
            for (ManagedChannel channel : open) {
                channel.awaitTermination(1, TimeUnit.SECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        loop.shutdownGracefully(100, 2000, TimeUnit.MILLISECONDS);
    }
}
