package io.metastore.server.internal.net.peer;

import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.internal.remote.HostLookup;
import io.metastore.server.config.value.HostPort;
import io.metastore.server.internal.net.tls.PeerClientTls;
import io.metastore.server.internal.net.tls.SecretTls;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens channels to peers: with the TLS of the peer secret if there is one, and otherwise with TLS for https URLs. Each channel uses the
 * certificates current at its creation.
 */
public final class PeerDialer {
    /** The form of a connection. */
    enum Protocol {
        FRAMED,
        GRPC,
        /** Frames inside the TLS of the peer secret. */
        SECRET
    }

    private final PeerClientTls tls;

    private final @Nullable SecretTls secret;

    /** @param secret null without a peer secret */
    public PeerDialer(PeerClientTls tls, @Nullable SecretTls secret) {
        this.tls = tls;
        this.secret = secret;
    }

    public @Nullable SecretTls secret() {
        return secret;
    }

    /** Whether this member neither accepts nor opens connections without the peer secret. */
    public boolean requiresSecret() {
        return secret != null && secret.isRequired();
    }

    /** Ends the use of plaintext, if this member has a peer secret. */
    public void requireSecret() {
        if (secret != null) {
            secret.setRequired(true);
        }
    }

    /** The first choice for a connection. A proxy that detects the protocol would keep a plaintext one on gRPC. */
    Protocol protocol() {
        return secret == null ? Protocol.FRAMED : Protocol.SECRET;
    }

    /** The protocol that a peer has asked for by closing a connection; null if there is none to try. */
    @Nullable
    Protocol fallback(Protocol tried, Status closed) {
        return switch (tried) {
            case SECRET -> closed.equals(FramedStream.NO_SECRET) && !requiresSecret() ? Protocol.FRAMED : null;
            case FRAMED -> closed.equals(FramedStream.NEEDS_GRPC) ? Protocol.GRPC : null;
            case GRPC -> null;
        };
    }

    /** The bits for the ID of a connection's first frame. */
    long features() {
        return secret == null ? 0 : Frame.HAS_SECRET;
    }

    /** Connects to the first of the host's addresses that accepts. One of the callbacks runs, on the event loop. */
    void connect(URI url, Protocol protocol, PeerLoop loop, Consumer<Channel> connected, Consumer<Throwable> failed) {
        loop.dialing().execute(() -> {
            try {
                HostPort target = HostPort.of(url).orElseThrow();
                List<InetAddress> addresses = List.of(InetAddress.getAllByName(target.host()));
                SecretTls shared = protocol == Protocol.SECRET ? secret : null;
                SslHandler handler = shared != null
                        ? shared.newClientHandler(Attempt.BUFFERS)
                        : "https".equals(url.getScheme())
                                ? tls.newHandler(Attempt.BUFFERS, target.host(), target.port())
                                : null;
                loop.execute(new Attempt(
                        target,
                        addresses.iterator(),
                        handler,
                        loop,
                        channel -> {
                            if (handler != null && shared != null) {
                                shared.secure(channel, handler);
                            } else if (handler != null) {
                                tls.secure(channel, handler);
                            }
                            connected.accept(channel);
                        },
                        failed)::tryNext);
            } catch (UnknownHostException | RuntimeException failure) {
                loop.execute(() -> failed.accept(failure));
            }
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failed registration fails the connect
    private record Attempt(
            HostPort target,
            Iterator<InetAddress> addresses,
            @Nullable SslHandler tls,
            PeerLoop loop,
            Consumer<Channel> connected,
            Consumer<Throwable> failed) {
        /** Pooled like gRPC's allocator, so that the JIT compiles only one kind of buffer. One arena of 512 KiB chunks. */
        static final ByteBufAllocator BUFFERS = new PooledByteBufAllocator(true, 1, 1, 8192, 6, 64, 16, false);

        void tryNext() {
            Channel channel;
            try {
                channel = loop.newChannel();
            } catch (RuntimeException noSocket) {
                fail(noSocket);
                return;
            }
            channel.config()
                    .setAllocator(BUFFERS)
                    .setConnectTimeoutMillis(PeerStream.CONNECT_TIMEOUT_MILLIS)
                    .setOption(ChannelOption.TCP_NODELAY, true);
            loop.events().register(channel);
            channel.connect(new InetSocketAddress(addresses.next(), target.port()))
                    .addListener(result -> {
                        if (result.isSuccess()) {

                            connected.accept(channel);
                            return;
                        }
                        channel.close();
                        if (addresses.hasNext()) {
                            tryNext();
                        } else {
                            fail(result.cause());
                        }
                    });
        }

        private void fail(Throwable cause) {
            if (tls != null) {
                ReferenceCountUtil.release(tls.engine());
            }
            failed.accept(cause);
        }
    }

    NettyChannelBuilder channelTo(URI url) {
        NettyChannelBuilder builder = (url.getHost() == null
                        ? byLookup(HostPort.of(url).orElseThrow())
                        : NettyChannelBuilder.forAddress(url.getHost(), url.getPort()))
                .disableRetry();
        return "https".equals(url.getScheme())
                ? builder.useTransportSecurity().sslContext(tls.context())
                : builder.usePlaintext();
    }

    /** Closes a new socket of a {@link #channelTo} if the peer, or its proxy, later loses its trust. */
    void monitor(URI url, Channel socket) {
        if ("https".equals(url.getScheme())) {
            tls.monitor(socket);
        }
    }

    @SuppressWarnings("deprecation") // the alternative is to register a JVM-wide resolver
    private static NettyChannelBuilder byLookup(HostPort address) {
        return NettyChannelBuilder.forTarget("host:///")
                .nameResolverFactory(new HostLookup.Of(address.host(), address.port()));
    }
}
