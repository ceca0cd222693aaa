package io.metastore.server.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.metastore.internal.tls.SubjectAltNames;
import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.TlsConfig;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mutual TLS handshakes between a member's outbound and inbound sides. */
@Timeout(60)
@Tag("long")
class ProviderFallbackTest {
    private static final String TLS_1_3 = "TLSv1.3";

    @TempDir
    Path directory;

    private TestCertificate ca;

    private enum Outcome {
        REJECTED,
        BORINGSSL,
        JDK
    }

    @BeforeEach
    void createCa() throws Exception {
        assumeThat(OpenSsl.isAvailable()).isTrue();
        ca = new TestCertificate(null, "secp256r1").ca();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rsa2048", "secp256r1", "secp384r1"})
    void ordinaryCertificatesUseBoringSslOnBothSides(String type) throws Exception {
        TlsConfig config = config(ca.issue(type), TLS_1_3);
        PeerClientTls client = PeerClientTls.load(config);
        ServerTls server = ServerTls.load(config, Runnable::run);

        assertThat(handshake(client, server)).isEqualTo(Outcome.BORINGSSL);
        assertThat(handshake(client, server)).as("a reconnection").isEqualTo(Outcome.BORINGSSL);
    }

    static Stream<Arguments> unusualForms() {
        return Stream.of("secp521r1", "Ed25519", "no digitalSignature")
                .flatMap(form -> Stream.of("TLSv1.2", TLS_1_3)
                        .flatMap(version -> Stream.of(true, false).map(client -> Arguments.of(form, version, client))));
    }

    @ParameterizedTest
    @MethodSource("unusualForms")
    void unusualCertificateFailsAtMostOnce(String form, String version, boolean onClient) throws Exception {
        TestCertificate unusual = form.startsWith("no ")
                ? ca.issue().with(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyEncipherment))
                : ca.issue(form);
        PeerClientTls client = PeerClientTls.load(config(onClient ? unusual : ca.issue(), version));
        ServerTls server = ServerTls.load(config(onClient ? ca.issue() : unusual, version), Runnable::run);

        handshake(client, server);

        assertThat(handshake(client, server)).isEqualTo(Outcome.JDK);
        assertThat(handshake(client, server)).isEqualTo(Outcome.JDK);
    }

    @Test
    void untrustedClientIsRejectedAndDoesNotDisableBoringSsl() throws Exception {
        TlsConfig config = config(ca.issue(), TLS_1_3);
        ServerTls server = ServerTls.load(config, Runnable::run);
        TestCertificate forged = new TestCertificate(null, "secp256r1").ca().withSubjectOf(ca);
        PeerClientTls untrusted = PeerClientTls.load(config(forged.issue(), TLS_1_3));
        PeerClientTls trusted = PeerClientTls.load(config);

        assertThat(handshake(untrusted, server)).isEqualTo(Outcome.REJECTED);
        assertThat(handshake(untrusted, server)).isEqualTo(Outcome.REJECTED);
        assertThat(handshake(trusted, server)).isEqualTo(Outcome.BORINGSSL);
    }

    @Test
    void serverForAnotherHostIsRejected() throws Exception {
        PeerClientTls client = PeerClientTls.load(config(ca.issue(), TLS_1_3));
        ServerTls server = ServerTls.load(
                config(ca.issue().named(SubjectAltNames.DNS_NAME, "other.test"), TLS_1_3), Runnable::run);

        assertThat(handshake(client, server)).isEqualTo(Outcome.REJECTED);
        assertThat(handshake(client, server)).isEqualTo(Outcome.REJECTED);
    }

    @Test
    void jdkFallbackSurvivesOtherHandshakesFromTheSameHost() throws Exception {
        TlsConfig config = config(ca.issue(), TLS_1_3);
        ServerTls server = ServerTls.load(config, Runnable::run);
        PeerClientTls unusual = PeerClientTls.load(config(ca.issue("secp521r1"), TLS_1_3));
        PeerClientTls expired = PeerClientTls.load(config(ca.issue().shiftedByDays(-2), TLS_1_3));

        assertThat(handshake(unusual, server)).isEqualTo(Outcome.REJECTED);
        assertThat(handshake(expired, server)).isEqualTo(Outcome.REJECTED);
        assertThat(handshake(PeerClientTls.load(config), server)).isEqualTo(Outcome.JDK);
        assertThat(handshake(unusual, server)).isEqualTo(Outcome.JDK);
    }

    private TlsConfig config(TestCertificate leaf, String version) throws Exception {
        Path own = Files.writeString(
                Files.createTempFile(directory, "own", ".pem"),
                leaf.pem() + TestCertificate.block("PRIVATE KEY", leaf.pkcs8()));
        Path trusted = Files.writeString(directory.resolve("ca.pem"), ca.pem());
        return new TlsConfig(
                new CertificateFiles(own, own),
                null,
                null,
                trusted,
                true,
                null,
                AllowedNames.ANY,
                false,
                List.of(),
                List.of(version),
                false);
    }

    private static Outcome handshake(PeerClientTls clientTls, ServerTls serverTls) throws Exception {
        SslHandler outbound = clientTls.newHandler(ByteBufAllocator.DEFAULT, "127.0.0.1", 2380);
        EmbeddedChannel client = new EmbeddedChannel(outbound, new IgnoreErrors());
        EmbeddedChannel server = new EmbeddedChannel();
        SslHandler inbound =
                serverTls.newHandler(server, (ByteBuf) client.outboundMessages().peek());
        server.pipeline().addLast(inbound, new IgnoreErrors());
        try {
            while (!client.outboundMessages().isEmpty()) {
                deliver(client, server);
                deliver(server, client);
            }
            if (!inbound.handshakeFuture().isSuccess()
                    || !outbound.handshakeFuture().isSuccess()) {
                return Outcome.REJECTED;
            }
            assertThat(serverTls.checkClient(server, inbound.engine().getSession()))
                    .startsWith("certificate ");
            return inbound.engine() instanceof OpenSslEngine && outbound.engine() instanceof OpenSslEngine
                    ? Outcome.BORINGSSL
                    : Outcome.JDK;
        } finally {
            client.finishAndReleaseAll();
            server.finishAndReleaseAll();
        }
    }

    private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
        for (ByteBuf bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            if (to.isOpen()) {
                to.writeInbound(bytes);
            } else {
                bytes.release();
            }
        }
    }

    private static final class IgnoreErrors extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {}
    }
}
