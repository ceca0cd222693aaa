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
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Opens channels that share one event loop. Their callbacks run on that loop and must not block. */
final class Dialer implements AutoCloseable {
    /** A fixed window, because gRPC's tuning sends a ping with every burst of responses. */
    private static final int WINDOW_BYTES = 2 << 20;

    private final ClientTls tls;
    private final @Nullable String serverName;
    /** Runs at most one lookup for each endpoint of a search. */
    private final ExecutorService lookups =
            Executors.newCachedThreadPool(new DefaultThreadFactory("metastore-client-dns", true));

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("metastore-client-io", true),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

    @GuardedBy("this")
    private final List<ManagedChannel> channels = new ArrayList<>();

    @GuardedBy("this")
    private boolean closed;

    Dialer(ClientTls tls, @Nullable String serverName) {
        this.tls = tls;
        this.serverName = serverName;
    }

    /** Looks up the addresses on another thread. The result fails with {@link CallException}. */
    synchronized CompletableFuture<List<Address>> resolve(Endpoint endpoint) {
        if (closed) {
            return CompletableFuture.failedFuture(CallException.closed());
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return Address.resolve(endpoint);
                    } catch (UnknownHostException unknown) {
                        throw CallException.unavailable("cannot resolve " + unknown.getMessage(), Stage.NOT_SENT);
                    }
                },
                lookups);
    }

    /** Returns a channel that connects with its first call, or throws {@link CallException}. */
    synchronized ManagedChannel open(Address address, SocketMeter meter) {
        if (closed) {
            throw CallException.closed();
        }
        try {
            // Without a service config, gRPC repeats only calls that HTTP/2 proves unprocessed, as after a proxy's
            // GOAWAY.
            NettyChannelBuilder builder = builderFor(address)
                    .overrideAuthority(authorityOf(address.endpoint()))
                    .disableServiceConfigLookUp()
                    .eventLoopGroup(loop)
                    .channelFactory(() -> newSocket(address, meter), InetSocketAddress.class)
                    .directExecutor()
                    .offloadExecutor(lookups) // gRPC's shared pool would outlive this dialer
                    .flowControlWindow(WINDOW_BYTES)
                    .maxInboundMessageSize(Integer.MAX_VALUE);
            ManagedChannel channel =
                    (address.endpoint().tls() ? builder.sslContext(tls.context()) : builder.usePlaintext()).build();
            channels.removeIf(ManagedChannel::isTerminated);
            channels.add(channel);
            return channel;
        } catch (IllegalArgumentException unusable) {
            throw CallException.unavailable(String.valueOf(unusable.getMessage()), Stage.UNROUTABLE);
        }
    }

    private static NettyChannelBuilder builderFor(Address address) {
        Endpoint endpoint = address.endpoint();
        return address.ip() == null
                ? NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port())
                : NettyChannelBuilder.forAddress(new InetSocketAddress(address.ip(), endpoint.port()));
    }

    /** gRPC verifies the certificate against the authority. It cannot split the port from a name with an underscore. */
    private String authorityOf(Endpoint endpoint) {
        String host = Objects.requireNonNullElse(serverName, endpoint.host());
        return URI.create("//" + host).getHost() == null ? host : host + ":" + endpoint.port();
    }

    private SocketChannel newSocket(Address address, SocketMeter meter) {
        SocketChannel socket = Epoll.isAvailable() ? new EpollSocketChannel() : new NioSocketChannel();
        if (address.endpoint().tls()) {
            tls.monitor(socket);
        }
        socket.pipeline().addFirst(meter);
        return socket;
    }

    /** Fails all calls in flight. The event loop must outlive the channels, because it reports those failures. */
    @Override
    public void close() {
        List<ManagedChannel> open;
        synchronized (this) {
            closed = true;
            open = List.copyOf(channels);
        }
        lookups.shutdown();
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

    /** Waits for the event loop to exit after {@link #close}, unless called on it. */
    void awaitTermination() {
        if (!loop.next().inEventLoop()) {
            loop.terminationFuture().awaitUninterruptibly(3, TimeUnit.SECONDS);
        }
    }
}
