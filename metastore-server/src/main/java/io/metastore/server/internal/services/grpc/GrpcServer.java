package io.metastore.server.internal.services.grpc;

import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.metastore.server.config.KeepAlive;
import io.metastore.server.config.Listener;
import io.metastore.server.internal.base.scheduler.Handshakes;
import io.metastore.server.internal.net.admission.Admission;
import io.metastore.server.internal.net.admission.StalledClients;
import io.metastore.server.internal.net.tls.ServerTls;
import io.metastore.server.internal.net.transport.AddressLimit;
import io.metastore.server.internal.net.transport.ConnectionLimit;
import io.metastore.server.internal.net.transport.FileDescriptorQuota;
import io.metastore.server.internal.net.transport.GrpcNegotiation;
import io.metastore.server.internal.net.transport.ProtocolDetector;
import io.metastore.server.internal.net.transport.RejectedConnections;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.services.grpc.concurrency.WaitingCalls;
import io.metastore.server.internal.services.grpc.interceptor.RequesterHeader;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves clients in process and over the network. gRPC and plain HTTP share the same ports and
 * dedicated event loops.
 * <p>Handlers run directly on the event loop of their connection and must not block it.
 */
public final class GrpcServer implements AutoCloseable {

    private static final int MAX_METADATA_BYTES = 16 << 10;

    /** Of up to 64 KiB each. Then the event loop serves its other connections. */
    private static final int READS_PER_TURN = 2;

    private static final int MAX_CALLS_PER_CONNECTION = Integer.MAX_VALUE;
    /**
     * Compressed requests are accepted. As in etcd, responses do not advertise this, which saves a
     * header on each.
     */
    private static final DecompressorRegistry DECOMPRESSORS =
            DecompressorRegistry.getDefaultInstance().with(new Codec.Gzip(), false);

    private final List<EventLoopGroup> groups;
    private final GracefulStop stop;
    private volatile Supplier<? extends Future<?>> finalProgress = () -> CompletableFuture.completedFuture(null);
    private final List<Channel> httpPorts;
    private final List<SocketAddress> addresses;
    private volatile BooleanSupplier draining = () -> false;
    private volatile Duration drainTimeout = Duration.ZERO;

    private GrpcServer(
            List<EventLoopGroup> groups, GracefulStop stop, List<Channel> httpPorts, List<SocketAddress> addresses) {
        this.groups = groups;
        this.stop = stop;
        this.httpPorts = httpPorts;
        this.addresses = List.copyOf(addresses);
    }

    /**
     * The server's settings.
     * @param maxConnections limit on open connections across all listeners; further connections
     * wait
     * @param maxConnectionsPerAddress limit per client address; further connections are closed
     * @param admission limits the memory of calls and requests across all connections
     */
    public record Settings(
            String threadPrefix,
            AddressReservation addresses,
            int maxConnections,
            int maxConnectionsPerAddress,
            String inProcessName,
            int eventLoops,
            Supplier<ByteBufAllocator> buffers,
            int maxInboundMessageBytes,
            Admission admission,
            long maxConcurrentStreams,
            KeepAlive keepAlive,
            boolean reusePort) {
        /**
         * Settings for dedicated metrics ports, which see little traffic: fewer connections and one
         * event loop.
         */
        public Settings ofMetrics(AddressReservation metrics) {
            return new Settings(
                    threadPrefix + "metrics-",
                    metrics,
                    FileDescriptorQuota.METRICS.connections(),
                    maxConnectionsPerAddress,
                    inProcessName,
                    1,
                    buffers,
                    maxInboundMessageBytes,
                    admission,
                    maxConcurrentStreams,
                    keepAlive,
                    reusePort);
        }
    }

    /**
     * The protocols served besides gRPC.
     * @param tls null if no listener uses TLS
     * @param http the HTTP handler of client listeners
     * @param metrics the HTTP handler of metrics listeners
     */
    public record Front(
            @Nullable ServerTls tls,
            @Nullable Handshakes handshakes,
            ProtocolDetector.Http http,
            ProtocolDetector.Http metrics) {}

    /** Binds and serves, without a lock or election service. */
    public static GrpcServer start(
            Settings settings, List<ServerServiceDefinition> services, Front front, BooleanSupplier failed)
            throws IOException {
        return start(settings, services, new WaitingCalls(), front, failed);
    }

    /**
     * Binds and serves.
     * @param services empty if all listeners are HTTP-only; then nothing is served in process
     * @param failed whether the member has had a fatal error; from then on all input is rejected
     * @throws IOException if an address cannot be bound; nothing is left open then
     */
    public static GrpcServer start(
            Settings settings,
            List<ServerServiceDefinition> services,
            WaitingCalls waiting,
            Front front,
            BooleanSupplier failed)
            throws IOException {
        AcceptedConnections connections = new AcceptedConnections();
        FiniteCalls calls = new FiniteCalls(services);
        FailureGate gate = new FailureGate(failed);
        // First, because the gateway calls it, and a request may already wait on a port.
        Server inProcess = services.isEmpty()
                ? null
                : inProcess(settings, services, calls, gate).start();
        if (settings.addresses().listeners().isEmpty()) {
            // Without event loops, Netty loads no native library, about which the JVM would warn.
            GracefulStop stop = new GracefulStop(connections, calls, waiting, List.of(), inProcess);
            return new GrpcServer(List.of(), stop, List.of(), List.of());
        }

        boolean epoll = Epoll.isAvailable();
        EventLoopGroup acceptLoop = group(1, settings.threadPrefix() + "accept", epoll);
        EventLoopGroup loops = group(settings.eventLoops(), settings.threadPrefix() + "grpc-io", epoll);
        for (EventExecutor loop : loops) {
            LoopContext.of((EventLoop) loop);
        }
        List<Server> servers = new ArrayList<>();
        List<Channel> httpPorts = new ArrayList<>();
        RejectedConnections rejected = new RejectedConnections("client");
        Sockets sockets = new Sockets(
                acceptLoop,
                loops,
                connections,
                gate,
                new AddressLimit(settings.maxConnectionsPerAddress(), rejected),
                new ConnectionLimit(settings.maxConnections()),
                new StalledClients(settings.admission()),
                calls);
        var _ = acceptLoop.scheduleWithFixedDelay(sockets.stalled::check, 1, 1, TimeUnit.SECONDS);
        List<SocketAddress> bound = new ArrayList<>();
        try {
            for (Listener listen : settings.addresses().listeners()) {
                ProtocolDetector.Offer offer = offer(listen, front, rejected);
                ListenSocket socket = settings.addresses().release(listen);
                socket.free();
                if (!listen.traffic().hasGrpc()) {
                    httpPorts.add(httpPort(settings, socket, offer, sockets));
                    continue;
                }
                Server listener = listener(settings, socket, services, offer, sockets);
                listener.start();
                servers.add(listener);
                listener.getListenSockets().forEach(address -> bound.add(socket.bound(address)));
            }
        } catch (IOException | RuntimeException failure) {
            GracefulStop stop = new GracefulStop(connections, calls, waiting, servers, inProcess);
            new GrpcServer(List.of(acceptLoop, loops), stop, httpPorts, bound).close();
            throw failure;
        }
        GracefulStop stop = new GracefulStop(connections, calls, waiting, servers, inProcess);
        return new GrpcServer(List.of(acceptLoop, loops), stop, httpPorts, bound);
    }

    private static Server listener(
            Settings settings,
            ListenSocket socket,
            List<ServerServiceDefinition> services,
            ProtocolDetector.Offer offer,
            Sockets sockets) {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(
                        socket.address(),
                        InternalNettyServerCredentials.create(new GrpcNegotiation(
                                offer,
                                settings.admission()::install,
                                settings.keepAlive().minTime())))
                .bossEventLoopGroup(sockets.acceptLoop)
                .workerEventLoopGroup(sockets.loops)
                .channelFactory(sockets.channels(socket))
                // ProtocolDetector has its own timeouts, and an HTTP/1 connection never completes
                // gRPC's handshake.
                .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
                .directExecutor()
                .addStreamTracerFactory(sockets.calls)
                .intercept(new StatusMessage())
                .decompressorRegistry(DECOMPRESSORS)
                .withOption(ChannelOption.SO_BACKLOG, ListeningPort.BACKLOG)
                .withChildOption(ChannelOption.WRITE_BUFFER_WATER_MARK, new WriteBufferWaterMark(256 << 10, 1 << 20))
                .withChildOption(ChannelOption.ALLOCATOR, settings.buffers.get())
                .withChildOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator().maxMessagesPerRead(READS_PER_TURN))
                .flowControlWindow(settings.admission().streamWindowBytes())
                .maxInboundMessageSize(settings.maxInboundMessageBytes())
                .maxInboundMetadataSize(MAX_METADATA_BYTES)
                .maxConcurrentCallsPerConnection(
                        (int) Math.min(settings.maxConcurrentStreams(), MAX_CALLS_PER_CONNECTION))
                // Go clients ping as often as every 10 s; grpc-java's default minimum of five
                // minutes would disconnect them.
                .permitKeepAliveTime(settings.keepAlive().minTime().toNanos(), TimeUnit.NANOSECONDS)
                .permitKeepAliveWithoutCalls(true)
                .keepAliveTime(nanosOrNever(settings.keepAlive().interval()), TimeUnit.NANOSECONDS)
                .keepAliveTimeout(nanosOrNever(settings.keepAlive().timeout()), TimeUnit.NANOSECONDS)
                .fallbackHandlerRegistry(new UnknownMethods(services));
        if (socket.isPort()) {
            builder.withChildOption(ChannelOption.TCP_NODELAY, true);
        }
        socket.probes().forEach(builder::withChildOption);
        if (settings.reusePort() && socket.isPort()) {
            builder.withOption(socket.reusePort(), true);
        }
        services.forEach(builder::addService);
        return builder.build();
    }

    /**
     * gRPC treats a duration of years as disabled.
     */
    private static long nanosOrNever(Duration time) {
        return time.isZero() ? Long.MAX_VALUE : time.toNanos();
    }

    private static ProtocolDetector.Offer offer(Listener listen, Front front, RejectedConnections rejected) {
        ProtocolDetector.@Nullable Http http = null;
        if (listen.traffic().hasHttp()) {
            http = listen.traffic() == Listener.Traffic.METRICS ? front.metrics() : front.http();
        }
        // Probes on a metrics port do not queue behind clients.
        Handshakes handshakes = listen.traffic() == Listener.Traffic.METRICS ? null : front.handshakes();
        return new ProtocolDetector.Offer(
                listen.plain(), listen.tls() ? front.tls() : null, http, rejected, handshakes);
    }

    private static Channel httpPort(
            Settings settings, ListenSocket socket, ProtocolDetector.Offer offer, Sockets sockets) throws IOException {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(sockets.acceptLoop, sockets.loops)
                .channelFactory(sockets.channels(socket))
                .option(ChannelOption.SO_BACKLOG, 128)
                .childOption(ChannelOption.ALLOCATOR, settings.buffers.get())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(new ProtocolDetector(offer, null));
                    }
                });
        if (socket.isPort()) {
            bootstrap.childOption(ChannelOption.TCP_NODELAY, true);
            // As on gRPC's ports: otherwise an idle watch would never detect a dead client.
            bootstrap.childOption(ChannelOption.SO_KEEPALIVE, true);
        }
        socket.probes().forEach(bootstrap::childOption);
        if (settings.reusePort() && socket.isPort()) {
            bootstrap.option(socket.reusePort(), true);
        }
        ChannelFuture bound = bootstrap.bind(socket.address()).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("Failed to bind to address " + socket.address(), bound.cause());
        }
        return bound.channel();
    }

    /**
     * State shared by all listening sockets.
     */
    private record Sockets(
            EventLoopGroup acceptLoop,
            EventLoopGroup loops,
            AcceptedConnections connections,
            FailureGate gate,
            AddressLimit perAddress,
            ConnectionLimit limit,
            StalledClients stalled,
            FiniteCalls calls) {
        ChannelFactory<ServerChannel> channels(ListenSocket socket) {
            return () -> {
                ServerChannel channel = socket.channels().newChannel();
                channel.pipeline().addLast(perAddress, limit, connections, stalled, gate);
                return channel;
            };
        }
    }

    private static Server inProcess(
            Settings settings, List<ServerServiceDefinition> services, FiniteCalls calls, FailureGate gate) {
        InProcessServerBuilder builder = InProcessServerBuilder.forName(settings.inProcessName())
                .directExecutor()
                .addStreamTracerFactory(calls)
                .intercept(new RequesterHeader())
                .intercept(gate);
        services.forEach(builder::addService);
        return builder.build();
    }

    private static EventLoopGroup group(int threads, String name, boolean epoll) {
        IoHandlerFactory factory = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        return new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory(name, true), factory);
    }

    /**
     * The bound TCP and Unix domain socket addresses, with the actual port numbers.
     */
    public List<SocketAddress> addresses() {
        return addresses;
    }

    /**
     * Stops accepting, lets calls complete, and releases ports and threads.
     */
    @Override
    public void close() {
        httpPorts.forEach(port -> port.close().awaitUninterruptibly());
        stop.run(draining, drainTimeout, finalProgress);
        for (EventLoopGroup group : groups) {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
        }
    }

    /** Makes {@link #close} wait for calls in flight while they can complete: a client cannot safely retry a write. */
    public void drainWhile(BooleanSupplier canComplete, Duration timeout) {
        drainTimeout = timeout;
        draining = canComplete;
    }

    /** Makes {@link #close} run the action, and wait for its result, while the watches' connections are still open. */
    public void notifyWatchesWith(Supplier<? extends Future<?>> action) {
        finalProgress = action;
    }
}
