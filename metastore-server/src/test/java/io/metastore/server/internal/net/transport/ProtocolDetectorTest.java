package io.metastore.server.internal.net.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.SelfSigned;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.net.tls.ServerTls;
import io.metastore.server.internal.net.tls.TestCa;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@Tag("long")
class ProtocolDetectorTest {
    private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    private final List<Channel> plain = new ArrayList<>();
    private int taken;

    private final ProtocolDetector.Http http = new ProtocolDetector.Http() {
        @Override
        public void http1(Channel channel) {
            plain.add(channel);
        }

        @Override
        public void http2Stream(Channel stream) {
            throw new AssertionError("no HTTP/2 request was sent");
        }

        @Override
        public void http2(Channel channel) {
            throw new AssertionError("HTTP/2 without TLS is gRPC");
        }
    };

    private EmbeddedChannel connection(boolean withHttp, boolean withGrpc) {
        return connection(withHttp, withGrpc, null);
    }

    private EmbeddedChannel connection(boolean withHttp, boolean withGrpc, @Nullable ServerTls tls) {
        ProtocolDetector.Offer offer =
                new ProtocolDetector.Offer(true, tls, withHttp ? http : null, new RejectedConnections("client"));
        ProtocolDetector.Grpc grpc = (context, session, commonName) -> {
            taken++;
            context.pipeline().replace(context.name(), "grpc", new ChannelInboundHandlerAdapter());
        };
        EmbeddedChannel connection = new EmbeddedChannel(new ProtocolDetector(offer, withGrpc ? grpc : null));
        // Stands in for the handler that gRPC adds until protocol negotiation completes.
        connection.pipeline().addLast("waiting", new ChannelInboundHandlerAdapter());
        return connection;
    }

    private static ByteBuf bytes(String text) {
        return Unpooled.copiedBuffer(text, US_ASCII);
    }

    private static String read(EmbeddedChannel connection) {
        ByteBuf all = Unpooled.buffer();
        for (ByteBuf next = connection.readInbound(); next != null; next = connection.readInbound()) {
            all.writeBytes(next);
        }
        return all.toString(US_ASCII);
    }

    @Test
    void http2PrefaceGoesToGrpc() {
        EmbeddedChannel connection = connection(true, true);

        connection.writeInbound(bytes(PREFACE));

        assertThat(taken).isEqualTo(1);
        assertThat(read(connection)).isEqualTo(PREFACE);
        assertThat(connection.pipeline().get(ProtocolDetector.class)).isNull();
        assertThat(connection.pipeline().get("waiting")).isNotNull();
        assertThat(plain).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /health HTTP/1.1\r\n\r\n", "PUT / HTTP/1.1\r\n\r\n", "PROPFIND / HTTP/1.1\r\n\r\n"})
    void anythingElseIsHttp(String request) {
        EmbeddedChannel connection = connection(true, true);

        connection.writeInbound(bytes(request));

        assertThat(plain).containsExactly(connection);
        assertThat(read(connection)).isEqualTo(request);
        assertThat(connection.pipeline().get("waiting")).isNull();
        assertThat(taken).isZero();
    }

    @Test
    void detectsTheProtocolWhenBytesArriveOneByOne() {
        EmbeddedChannel connection = connection(true, true);
        for (byte next : "PROPFIND /".getBytes(US_ASCII)) {
            connection.writeInbound(Unpooled.wrappedBuffer(new byte[] {next}));
        }
        assertThat(plain).containsExactly(connection);
        assertThat(read(connection)).isEqualTo("PROPFIND /");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\u0016\u0003\u0001", "GET /"})
    void unsupportedProtocolIsClosed(String start) {
        EmbeddedChannel connection = connection(false, true);
        connection.writeInbound(bytes(start));
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void portWithoutGrpcClosesOnAnHttp2Preface() {
        EmbeddedChannel connection = connection(true, false);
        connection.writeInbound(bytes(PREFACE));
        assertThat(connection.isOpen()).isFalse();
    }

    /** Otherwise any client could exhaust the connection limit. */
    @ParameterizedTest
    @ValueSource(strings = {"", "PRI", "\u0016\u0003\u0001"})
    void stalledConnectionIsClosed(String start, @TempDir Path directory) throws Exception {
        EmbeddedChannel connection = connection(true, true, selfSigned(directory));
        connection.writeInbound(bytes(start));
        assertThat(connection.isOpen()).isTrue();

        for (int minute = 0; minute < 2; minute++) { // TLS notifies the client before closing, which may take this long
            connection.advanceTimeBy(1, TimeUnit.MINUTES);
            connection.runPendingTasks();
        }

        assertThat(connection.isOpen()).isFalse();
        assertThat(taken).isZero();
        assertThat(plain).isEmpty();
    }

    private static ServerTls selfSigned(Path directory) throws IOException {
        SelfSigned certificate = new SelfSigned(directory.resolve("tls"), List.of("127.0.0.1"), 1);
        return ServerTls.load(TlsConfig.verifyingNobody(certificate, List.of(), List.of("TLSv1.3")), Runnable::run);
    }

    /** Clients with several endpoints connect to all of them but call only one. */
    @Test
    void connectionOpenedBeforeItsFirstCallGoesToGrpc(@TempDir Path directory) throws Exception {
        EmbeddedChannel connection = connection(true, true, selfSigned(directory));
        SslContext trusting = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .build();
        EmbeddedChannel client = new EmbeddedChannel(trusting.newHandler(ByteBufAllocator.DEFAULT));
        exchange(client, connection);
        client.writeOutbound(bytes(PREFACE));
        exchange(client, connection);

        connection.advanceTimeBy(1, TimeUnit.MINUTES);
        connection.runScheduledPendingTasks();

        assertThat(taken).isEqualTo(1);
        assertThat(read(connection)).isEqualTo(PREFACE);
        assertThat(connection.isOpen()).isTrue();
    }

    /** Relays bytes until neither side has more to send. */
    private static void exchange(EmbeddedChannel client, EmbeddedChannel server) {
        boolean transferredAny = true;
        while (transferredAny) {
            transferredAny = transfer(client, server);
            transferredAny |= transfer(server, client);
        }
    }

    private static boolean transfer(EmbeddedChannel from, EmbeddedChannel to) {
        boolean transferred = false;
        for (ByteBuf next = from.readOutbound(); next != null; next = from.readOutbound()) {
            to.writeInbound(next);
            transferred = true;
        }
        return transferred;
    }

    /** Revocation, for example, is checked after the handshake, when the first request may already have arrived. */
    @Test
    void requestWithARejectedCertificateIsNotServed(@TempDir Path directory) throws Exception {
        TestCa ca = new TestCa(directory, "ca");
        TlsConfig mutual = new TlsConfig(
                ca.issue("server").files(),
                null,
                null,
                ca.certificate(),
                true,
                null,
                new AllowedNames(List.of(), List.of(), List.of()),
                false,
                List.of(),
                List.of("TLSv1.3"),
                false);
        ServerTls tls = ServerTls.load(mutual, Runnable::run);
        ProtocolDetector.Offer offer = new ProtocolDetector.Offer(true, tls, http, new RejectedConnections("client"));
        EmbeddedChannel connection = new EmbeddedChannel(new ClosesLater(), new ProtocolDetector(offer, null));
        connection.writeInbound(bytes("\u0016\u0003\u0001"));
        ChannelHandlerContext handshake = connection.pipeline().context(SslHandler.class);

        handshake.fireUserEventTriggered(SslHandshakeCompletionEvent.SUCCESS); // the client sent no certificate
        handshake.fireChannelRead(bytes("GET /health HTTP/1.1\r\n\r\n"));

        assertThat(plain).isEmpty();
    }

    /** Like a real channel, keeps its handlers until the current read completes. */
    private static final class ClosesLater extends ChannelOutboundHandlerAdapter {
        @Override
        public void close(ChannelHandlerContext context, ChannelPromise promise) {}
    }
}
