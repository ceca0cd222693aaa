package io.metastore.server.internal.services.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.metastore.server.config.KeepAlive;
import io.metastore.server.config.Listener;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.net.admission.Admission;
import io.metastore.server.internal.net.transport.ProtocolDetector;
import io.metastore.server.process.FreePorts;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
class GrpcServerTest {
    private final CompletableFuture<Channel> accepted = new CompletableFuture<>();

    private final ProtocolDetector.Http http = new ProtocolDetector.Http() {
        @Override
        public void http1(Channel channel) {
            accepted.complete(channel);
        }

        @Override
        public void http2Stream(Channel stream) {
            throw new AssertionError("no HTTP/2 request was sent");
        }

        @Override
        public void http2(Channel channel) {
            throw new AssertionError("without TLS HTTP/2 is gRPC");
        }
    };

    /** Nothing else probes an HTTP client, so its watches and connection slot would outlive it by hours. */
    @ParameterizedTest
    @EnumSource(
            value = Listener.Traffic.class,
            names = {"GRPC_AND_HTTP", "HTTP"})
    void tcpKeepaliveProbesIdleClientsSoon(Listener.Traffic traffic) throws Exception {
        assumeThat(Epoll.isAvailable())
                .as("epoll is needed to set the keepalive time")
                .isTrue();
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.next());
        GrpcServer.Settings settings = new GrpcServer.Settings(
                "test-",
                AddressReservation.of(List.of(new Listener(address, true, false, traffic)), false),
                10,
                10,
                "test",
                1,
                () -> ByteBufAllocator.DEFAULT,
                1 << 20,
                new Admission(new MemoryAccount(64 << 20), new RequestSizeLimit(1 << 20, 1 << 20)),
                100,
                new KeepAlive(Duration.ZERO, Duration.ZERO, Duration.ZERO),
                false);
        GrpcServer server =
                GrpcServer.start(settings, List.of(), new GrpcServer.Front(null, null, http, http), () -> false);
        try (Socket client = new Socket(address.getAddress(), address.getPort())) {
            client.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(US_ASCII));

            ChannelConfig connection = accepted.get(30, TimeUnit.SECONDS).config();

            assertThat(connection.getOption(ChannelOption.SO_KEEPALIVE)).isTrue();
            assertThat(connection.getOption(EpollChannelOption.TCP_KEEPIDLE)).isEqualTo(30);
            assertThat(connection.getOption(EpollChannelOption.TCP_KEEPINTVL)).isEqualTo(30);
        } finally {
            server.close();
        }
    }
}
