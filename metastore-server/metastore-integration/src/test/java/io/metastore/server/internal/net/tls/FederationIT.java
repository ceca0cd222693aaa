package io.metastore.server.internal.net.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.internal.tls.ClientFiles;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests each port of a member that also trusts the CA of another SPIFFE trust domain. */
@Timeout(120)
class FederationIT {
    private static final String MEMBER = "spiffe://example.org/etcd";
    private static final String ADMIN = "spiffe://example.org/admin";
    private static final String GUEST = "spiffe://partner.test/guest";
    private static final String STATS = "/metastore/stats/prefixes";

    @TempDir
    Path directory;

    private final TestCertificate ours = TestCertificate.rootOf("example.org");
    private final TestCertificate partner = TestCertificate.rootOf("partner.test");
    private final int clientPort = FreePorts.next();
    private final int peerPort = FreePorts.next();
    private final int metricsPort = FreePorts.next();

    FederationIT() throws Exception {}

    @Test
    void noPortAcceptsOurUriFromTheOtherDomain() throws Exception {
        try (MetaStoreServer member = member().build()) {
            member.start();
            for (String version : List.of("TLSv1.2", "TLSv1.3")) {
                for (Probe probe : List.of(
                        new Probe(clientPort, version, "h2"),
                        new Probe(clientPort, version, "http/1.1"),
                        new Probe(metricsPort, version, "http/1.1"),
                        new Probe(peerPort, version, "h2"))) {
                    String id = probe.port == peerPort ? MEMBER : ADMIN;
                    assertThat(probe.isServed(tls(ours.issueWorkload(id))))
                            .as("%s", probe)
                            .isTrue();
                    assertThat(probe.isServed(tls(partner.issueWorkload(id))))
                            .as("%s", probe)
                            .isFalse();
                    assertThat(probe.isServed(tls(ours.issue().ca().withUris(id))))
                            .as("%s", probe)
                            .isFalse();
                }
            }
        }
    }

    @Test
    void neitherAClientNorAJoiningMemberAcceptsOurUriFromTheOtherDomain() throws Exception {
        Path forged = file(partner.issueWorkload(MEMBER));
        String second = "https://127.0.0.1:" + FreePorts.next();
        MetaStoreServer.Builder joining = MetaStoreServer.builder()
                .dataDir(directory.resolve("second"))
                .name("second")
                .option(Flag.STORAGE_ENGINE, "memory")
                .option(Flag.INITIAL_CLUSTER, "default=https://127.0.0.1:" + peerPort + ",second=" + second)
                .option(Flag.INITIAL_CLUSTER_STATE, "existing");
        try (MetaStoreServer impostor = member().option(Flag.CERT_FILE, forged.toString())
                        .option(Flag.KEY_FILE, forged.toString())
                        .option(Flag.PEER_CERT_FILE, forged.toString())
                        .option(Flag.PEER_KEY_FILE, forged.toString())
                        .build();
                MetaStoreServer member = withPeerTls(joining, second).build()) {
            impostor.start();

            assertThatThrownBy(() -> send(http(ours.issueWorkload(ADMIN)), request("/version")))
                    .hasMessageContaining("cannot vouch");
            assertThatThrownBy(member::start).hasMessageContaining("cannot vouch");
        }
    }

    @Test
    void sessionIsNotResumedOnAnotherPortOrAfterItsCaIsRemoved() throws Exception {
        // Without URI flags, sessions do not expire during the test.
        Path peerCa = Files.writeString(directory.resolve("peer-ca.pem"), ours.pem());
        try (MetaStoreServer member = member().option(Flag.CLIENT_CERT_ALLOWED_URI, "")
                .option(Flag.PEER_CERT_ALLOWED_URI, "")
                .option(Flag.PEER_TRUSTED_CA_FILE, peerCa.toString())
                .build()) {
            member.start();
            List<Callable<Boolean>> reconnections = new ArrayList<>();
            for (String version : List.of("TLSv1.2", "TLSv1.3")) {
                for (String application : List.of("h2", "http/1.1")) {
                    Probe probe = new Probe(clientPort, version, application);
                    SSLContext moving = tls(partner.issueWorkload(GUEST));
                    SSLContext staying = tls(partner.issueWorkload(GUEST));
                    assertThat(probe.isServed(moving) && probe.isServed(staying))
                            .isTrue();
                    assertThat(new Probe(peerPort, version, application).handshakes(moving))
                            .as("%s", probe)
                            .isFalse();
                    reconnections.add(() -> probe.isServed(staying));
                }
            }

            Files.writeString(bundle(), ours.pem());

            assertThat(reconnections)
                    .allSatisfy(served -> assertThat(served.call()).isFalse());
        }
    }

    @Test
    void statsTakeTheUserOnlyFromACommonNameOfOurDomain() throws Exception {
        try (MetaStoreServer member = member().build()) {
            member.start();
            HttpClient root = http(ours.issueWorkload(ADMIN).withSubject("CN=root"));
            enableAuth(root);

            assertThat(send(root, request(STATS)).statusCode()).isEqualTo(200);
            assertThat(send(root, request(STATS).version(HttpClient.Version.HTTP_1_1))
                            .statusCode())
                    .isEqualTo(200);
            assertThat(send(root, request(STATS).header("Authorization", "wrong"))
                            .statusCode())
                    .isEqualTo(401);
            assertThat(send(http(ours.issueWorkload(ADMIN).withSubject("CN=alice")), request(STATS))
                            .body())
                    .contains("user name not found");
            assertThat(List.of(
                            send(http(partner.issueWorkload(GUEST).withSubject("CN=root")), request(STATS)),
                            send(root, request(STATS).header("Origin", "https://127.0.0.1:" + clientPort)),
                            send(root, post("/v3/auth/user/list", "{}"))))
                    .allSatisfy(response -> assertThat(response.body()).contains("user name is empty"));
        }
    }

    @Test
    void statsIgnoreTheCertificateWithoutClientCertAuth() throws Exception {
        try (MetaStoreServer member =
                member().option(Flag.CLIENT_CERT_AUTH, "false").build()) {
            member.start();
            HttpClient root = http(ours.issueWorkload(ADMIN).withSubject("CN=root"));
            enableAuth(root);

            assertThat(send(root, request(STATS)).body()).contains("user name is empty");
        }
    }

    @Test
    void auditLogNamesTheCertificateOfHttpCalls() throws Exception {
        Path audit = directory.resolve("audit.log");
        try (MetaStoreServer member = member().option(Flag.AUDIT_LOG, audit.toString())
                .option(Flag.ENABLE_CONSOLE, "true")
                .build()) {
            member.start();
            HttpClient guest = http(partner.issueWorkload(GUEST));
            String body = "{\"key\":\"aw==\"}";

            send(guest, post("/v3/kv/put", body).header("Grpc-Metadata-metastore-origin-certificate-bin", "cm9vdA=="));
            send(guest, post("/v3/kv/deleterange", body).version(HttpClient.Version.HTTP_1_1));
            send(guest, post("/v3/lock/lock", "{\"name\":\"aw==\"}"));
            send(
                    guest,
                    post("/console/v3/kv/range", body)
                            .header("X-MetaStore-Console", "1")
                            .header("Content-Type", "application/json"));
            guest.newWebSocketBuilder()
                    .buildAsync(URI.create("wss://127.0.0.1:" + clientPort + "/v3/watch"), new WebSocket.Listener() {})
                    .get()
                    .sendText("{\"create_request\":" + body + "}", true)
                    .get();

            List<String> expected = List.of(
                    "KV/Put", "KV/DeleteRange", "\"via\":\"v3lockpb.Lock\"", "\"via\":\"console\"", "Watch/Watch");
            Eventually.await(
                    Duration.ofSeconds(20),
                    () -> "the audit lines",
                    () -> expected.stream().allMatch(Files.readString(audit)::contains));
            assertThat(Files.readAllLines(audit))
                    .filteredOn(line -> line.contains("\"via\""))
                    .allMatch(line -> line.contains("\"certificate\":\"" + GUEST + "\""));
        }
    }

    private void enableAuth(HttpClient client) throws Exception {
        for (HttpRequest.Builder step : List.of(
                post("/v3/auth/user/add", "{\"name\":\"root\",\"options\":{\"no_password\":true}}"),
                post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}"),
                post("/v3/auth/enable", "{}"))) {
            assertThat(send(client, step).statusCode()).isEqualTo(200);
        }
    }

    private MetaStoreServer.Builder member() throws Exception {
        String own = file(ours.issue().ca().issueWorkload(MEMBER)).toString();
        return withPeerTls(MetaStoreServer.builder(), "https://127.0.0.1:" + peerPort)
                .dataDir(directory.resolve("data"))
                .option(Flag.STORAGE_ENGINE, "memory")
                .option(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:" + clientPort)
                .option(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:" + clientPort)
                .option(Flag.LISTEN_METRICS_URLS, "https://127.0.0.1:" + metricsPort)
                .option(Flag.CERT_FILE, own)
                .option(Flag.KEY_FILE, own)
                .option(Flag.TRUSTED_CA_FILE, bundle().toString())
                .option(Flag.CLIENT_CERT_AUTH, "true")
                .option(Flag.CLIENT_CERT_ALLOWED_URI, ADMIN + "," + GUEST);
    }

    private MetaStoreServer.Builder withPeerTls(MetaStoreServer.Builder member, String url) throws Exception {
        String own = file(ours.issueWorkload(MEMBER)).toString();
        return member.option(Flag.LISTEN_PEER_URLS, url)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, url)
                .option(Flag.PEER_CERT_FILE, own)
                .option(Flag.PEER_KEY_FILE, own)
                .option(Flag.PEER_TRUSTED_CA_FILE, bundle().toString())
                .option(Flag.PEER_CERT_ALLOWED_URI, MEMBER);
    }

    private Path bundle() throws Exception {
        Path bundle = directory.resolve("bundle.pem");
        return Files.exists(bundle) ? bundle : Files.writeString(bundle, ours.pem() + partner.pem());
    }

    private Path file(TestCertificate certificate) throws Exception {
        return Files.writeString(Files.createTempFile(directory, "tls", ".pem"), certificate.istioFile());
    }

    private SSLContext tls(TestCertificate shown) throws Exception {
        Path file = file(shown);
        return ((JdkSslContext) new ClientFiles(bundle(), file, file, true, List.of(MEMBER))
                        .load(() -> SslContextBuilder.forClient().sslProvider(SslProvider.JDK))
                        .current())
                .context();
    }

    private HttpClient http(TestCertificate shown) throws Exception {
        return HttpClient.newBuilder().sslContext(tls(shown)).build();
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + clientPort + path));
    }

    private HttpRequest.Builder post(String path, String body) {
        return request(path).POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private static HttpResponse<String> send(HttpClient client, HttpRequest.Builder request) throws Exception {
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Offering only h2 selects BoringSSL, and http/1.1 the JDK. All ports share the client's session cache. */
    private record Probe(int port, String version, String application) {
        private static final String HTTP_2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\0\0\0\4\0\0\0\0\0";

        boolean isServed(SSLContext tls) throws Exception {
            return responds(tls, application.equals("h2") ? HTTP_2 : "GET /health HTTP/1.1\r\nHost: a\r\n\r\n");
        }

        /** For the peer port, which serves only HTTP/2. */
        boolean handshakes(SSLContext tls) throws Exception {
            return responds(tls, HTTP_2);
        }

        private boolean responds(SSLContext tls, String request) throws Exception {
            SSLEngine engine = tls.createSSLEngine("member", 1);
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setProtocols(new String[] {version});
            parameters.setApplicationProtocols(new String[] {application});
            engine.setSSLParameters(parameters);
            engine.setUseClientMode(true);
            EmbeddedChannel channel = new EmbeddedChannel(new SslHandler(engine));
            try (Socket socket = new Socket("127.0.0.1", port)) {
                socket.setSoTimeout(30_000);
                channel.writeOneOutbound(Unpooled.copiedBuffer(request, UTF_8));
                byte[] buffer = new byte[1 << 16];
                while (channel.inboundMessages().isEmpty()) {
                    channel.flushOutbound();
                    for (ByteBuf sent = channel.readOutbound(); sent != null; sent = channel.readOutbound()) {
                        socket.getOutputStream().write(ByteBufUtil.getBytes(sent));
                        sent.release();
                    }
                    int count = socket.getInputStream().read(buffer);
                    if (count < 0) {
                        return false;
                    }
                    channel.writeInbound(Unpooled.copiedBuffer(buffer, 0, count));
                }
                return true;
            } catch (SocketException | SSLException | DecoderException | ClosedChannelException rejected) {
                return false;
            } finally {
                channel.releaseInbound();
                channel.releaseOutbound();
            }
        }
    }
}
