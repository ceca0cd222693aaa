package io.metastore.server.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.internal.tls.PresentedChain;
import io.metastore.internal.tls.TlsFiles;
import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.TlsConfig;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the verdict on each {@link RevocationScenario} for an open connection, a resumed one and a new one. {@code
 * -Drevocation.scenarios=N} runs it for longer.
 */
@Tag("long")
@Timeout(600)
class RevocationRuleTest {
    private static final long SEED = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);
    private static final int SCENARIOS = Integer.getInteger("revocation.scenarios", 40);

    @TempDir
    Path directory;

    private final List<EmbeddedChannel> channels = new ArrayList<>();

    /** Only a full handshake makes the remote side verify the member. */
    private int fullHandshakes;

    /** Returns the member's end of a connection, which is closed if the member has refused it. */
    private interface Member {
        EmbeddedChannel connect(SslContext remote) throws Exception;
    }

    @AfterEach
    void closeChannels() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
        channels.clear();
    }

    @ParameterizedTest(name = "the member dials: {0}")
    @ValueSource(booleans = {false, true})
    void everyConnectionGetsTheVerdictOfTheRule(boolean dials) throws Exception {
        CertificateFiles own = new TestCa(directory, "own").issue("member").files();
        Random random = new Random(SEED);
        for (int i = 0; i < SCENARIOS; i++) {
            check(new RevocationScenario(random), dials, own, random);
            closeChannels();
        }
    }

    private void check(RevocationScenario scenario, boolean dials, CertificateFiles own, Random random)
            throws Exception {
        Path chain = Files.writeString(directory.resolve("chain"), scenario.chainFile());
        Path cas = Files.writeString(directory.resolve("cas"), scenario.trustedFile());
        Path lists = Files.writeString(directory.resolve("lists"), scenario.emptyList());
        List<String> version = List.of(random.nextBoolean() ? "TLSv1.2" : "TLSv1.3");
        String protocol = random.nextBoolean() ? "h2" : "http/1.1"; // selects a listener's TLS provider
        TlsConfig config =
                new TlsConfig(own, null, null, cas, true, lists, AllowedNames.ANY, false, List.of(), version, false);
        Member member = dials ? dialing(PeerClientTls.load(config)) : listening(ServerTls.load(config, Runnable::run));
        SslContext remote = remote(chain, dials, protocol);
        String label = "seed " + SEED + ", " + version + ", " + protocol + ", " + scenario;

        EmbeddedChannel open = member.connect(remote);
        assertThat(open.isOpen()).as("before the lists: %s", label).isTrue();
        int before = fullHandshakes;
        assertThat(member.connect(remote).isOpen()).as(label).isTrue();
        if (dials || !protocol.equals("h2") || version.contains("TLSv1.2")) { // BoringSSL's listener issues no tickets
            assertThat(fullHandshakes).as("sessions resume: %s", label).isEqualTo(before);
        }

        Files.writeString(lists, scenario.lists());

        open.advanceTimeBy(1, TimeUnit.MINUTES);
        open.runPendingTasks();
        assertThat(List.of(
                        open.isOpen(),
                        member.connect(remote).isOpen(),
                        member.connect(remote(chain, dials, protocol)).isOpen()))
                .as("open, resumed and new: %s", label)
                .containsOnly(scenario.isAccepted());
    }

    private SslContext remote(Path chain, boolean isServer, String protocol) throws Exception {
        var keys = PresentedChain.of(TlsFiles.read(chain, chain, null));
        SslContextBuilder builder = isServer
                ? SslContextBuilder.forServer(keys).clientAuth(ClientAuth.REQUIRE)
                : SslContextBuilder.forClient()
                        .keyManager(keys)
                        .applicationProtocolConfig(new ApplicationProtocolConfig(
                                ApplicationProtocolConfig.Protocol.ALPN,
                                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                                protocol));
        return builder.sslProvider(SslProvider.JDK)
                .trustManager(new CountHandshakes())
                .build();
    }

    private Member listening(ServerTls tls) {
        return remote -> {
            EmbeddedChannel client = newChannel();
            client.pipeline().addFirst(remote.newHandler(ByteBufAllocator.DEFAULT, "127.0.0.1", 2379));
            EmbeddedChannel member = newChannel();
            SslHandler handler =
                    tls.newHandler(member, (ByteBuf) client.outboundMessages().peek());
            member.pipeline().addFirst(handler);
            exchange(client, member);
            try {
                handler.handshakeFuture().sync();
                var _ = tls.checkClient(member, handler.engine().getSession());
            } catch (CertificateException refused) {
                member.pipeline().firstContext().close().sync();
            }
            return member;
        };
    }

    private Member dialing(PeerClientTls tls) {
        return remote -> {
            EmbeddedChannel member = newChannel();
            tls.secure(member, tls.newHandler(ByteBufAllocator.DEFAULT, "127.0.0.1", 2380));
            EmbeddedChannel server = newChannel();
            server.pipeline().addFirst(remote.newHandler(ByteBufAllocator.DEFAULT));
            exchange(member, server);
            return member;
        };
    }

    private EmbeddedChannel newChannel() {
        EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter() {
            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {}
        });
        channel.freezeTime();
        channels.add(channel);
        return channel;
    }

    private static void exchange(EmbeddedChannel client, EmbeddedChannel server) {
        while (!client.outboundMessages().isEmpty()) {
            deliver(client, server);
            deliver(server, client);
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

    private final class CountHandshakes implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
            fullHandshakes++;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            fullHandshakes++;
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
