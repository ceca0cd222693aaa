package io.metastore.server.internal.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.LockResponse;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.config.value.SelfSigned;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.auth.SecretFiles;
import io.metastore.server.internal.net.tls.TestCa.Issued;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.internal.services.grpc.watch.WatchCall;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.bouncycastle.asn1.x509.GeneralName;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests one TLS port with gRPC and HTTP clients and all kinds of certificates. */
@Timeout(60)
@Tag("long")
class ClientTlsTest {
    /** A TLS record type. */
    private static final byte HANDSHAKE = 22;

    @TempDir
    Path directory;

    private TestCa ca;
    private Path certificate;
    private Path key;
    private @Nullable MetaStoreServer server;

    @BeforeEach
    void issue() throws IOException {
        ca = new TestCa(directory, "ca");
        certificate = directory.resolve("server.pem");
        key = directory.resolve("server.key");
        install(ca.issue("server"));
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    private void install(Issued issued) throws IOException {
        Files.copy(issued.certificate(), certificate, StandardCopyOption.REPLACE_EXISTING);
        Files.copy(issued.key(), key, StandardCopyOption.REPLACE_EXISTING);
    }

    private void start(Map<Flag, String> more) throws Exception {
        Map<Flag, String> options = new EnumMap<>(Flag.class);
        options.put(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:0");
        options.put(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:0");
        options.put(Flag.CERT_FILE, certificate.toString());
        options.put(Flag.KEY_FILE, key.toString());
        options.putAll(more);
        MetaStoreServer.Builder builder =
                MetaStoreServer.builder().dataDir(directory.resolve("data")).engine(StorageEngine.MEMORY);
        options.forEach(builder::option);
        server = builder.build().start();
    }

    private void startMutual(Map<Flag, String> more) throws Exception {
        Map<Flag, String> options = new EnumMap<>(Flag.class);
        options.put(Flag.TRUSTED_CA_FILE, ca.certificate().toString());
        options.put(Flag.CLIENT_CERT_AUTH, "true");
        options.putAll(more);
        start(options);
    }

    private InetSocketAddress address() {
        return new InetSocketAddress(
                "127.0.0.1",
                URI.create("x://" + server.clientEndpoints().get(0)).getPort());
    }

    /** Opens a gRPC channel that trusts the CA and presents the certificate. */
    private ManagedChannel channel(TestCa trusted, @Nullable Issued shown) throws SSLException {
        SslContextBuilder tls =
                GrpcSslContexts.forClient().trustManager(trusted.certificate().toFile());
        if (shown != null) {
            tls.keyManager(shown.certificate().toFile(), shown.key().toFile());
        }
        SslContext context = tls.build();
        return NettyChannelBuilder.forAddress(address()).sslContext(context).build();
    }

    private Status.Code put(TestCa trusted, @Nullable Issued shown) throws Exception {
        ManagedChannel channel = channel(trusted, shown);
        try {
            TestClient.of(channel).within(20).put("k");
            return Status.Code.OK;
        } catch (StatusRuntimeException failure) {
            return failure.getStatus().getCode();
        } finally {
            channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        }
    }

    private SSLContext jdk(TestCa trusted, @Nullable Issued shown) throws SSLException {
        SslContextBuilder tls = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .clientAuth(ClientAuth.NONE)
                .trustManager(trusted.certificate().toFile());
        if (shown != null) {
            tls.keyManager(shown.certificate().toFile(), shown.key().toFile());
        }
        return ((JdkSslContext) tls.build()).context();
    }

    private HttpResponse<String> get(SSLContext tls, HttpClient.Version version, String path) throws Exception {
        HttpClient client =
                HttpClient.newBuilder().sslContext(tls).version(version).build();
        URI uri = URI.create("https://localhost:" + address().getPort() + path);
        return client.send(
                HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(20)).build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void grpcAndBothVersionsOfHttpShareThePort() throws Exception {
        start(Map.of());
        SSLContext tls = jdk(ca, null);

        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
        HttpResponse<String> one = get(tls, HttpClient.Version.HTTP_1_1, "/readyz?verbose");
        HttpResponse<String> two = get(tls, HttpClient.Version.HTTP_2, "/readyz?verbose");
        assertThat(one.version()).isEqualTo(HttpClient.Version.HTTP_1_1);
        assertThat(two.version()).isEqualTo(HttpClient.Version.HTTP_2);
        assertThat(two.body())
                .isEqualTo(one.body())
                .startsWith("[+]data_corruption ok\n")
                .endsWith("ok\n");
        assertThat(get(tls, HttpClient.Version.HTTP_2, "/nope").statusCode()).isEqualTo(404);
    }

    /** The host whitelist applies only where TLS does not verify the host name. */
    @Test
    void hostWhitelistIsIgnoredOverTlsInBothHttpVersions() throws Exception {
        start(Map.of(Flag.HOST_WHITELIST, "other"));
        SSLContext tls = jdk(ca, null);
        for (HttpClient.Version version : HttpClient.Version.values()) {
            assertThat(get(tls, version, "/health").statusCode())
                    .as("%s", version)
                    .isEqualTo(200);
        }
    }

    @Test
    void auditLogDistinguishesCertificateFromUser() throws Exception {
        Path log = directory.resolve("audit.log");
        startMutual(Map.of(Flag.AUDIT_LOG, log.toString()));
        Issued alice = ca.issue("alice");
        assertThat(put(ca, alice)).isEqualTo(Status.Code.OK);
        Eventually.await(
                Duration.ofSeconds(20),
                () -> "an audit line without a user while auth is disabled",
                () -> Files.readString(log).contains("\"user\":\"\",\"certificate\":\"alice\",\"remote\":"));

        enableAuth(List.of("root", "alice"));
        assertThat(put(ca, alice)).isEqualTo(Status.Code.PERMISSION_DENIED);
        Eventually.await(
                Duration.ofSeconds(20),
                () -> "an audit line with the certificate's name as the user",
                () -> Files.readString(log).contains("\"user\":\"alice\",\"certificate\":\"alice\",\"remote\":"));
    }

    /** The users have no passwords: their certificates identify them. */
    private void enableAuth(List<String> users) {
        ManagedChannel inProcess = server.channel();
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(inProcess);
        for (String name : users) {
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                    .build());
        }
        auth.userGrantRole(Requests.grantRole("root", "root"));
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        inProcess.shutdownNow();
    }

    @Test
    void aLockIsTakenAsTheUserOfTheCertificate() throws Exception {
        startMutual(Map.of());
        enableAuth(List.of("root"));
        ManagedChannel channel = channel(ca, ca.issue("root"));
        try {
            LockResponse lock = LockGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .lock(LockRequest.newBuilder()
                            .setName(ByteString.copyFromUtf8("name"))
                            .build());
            assertThat(lock.getKey().toStringUtf8()).startsWith("name/");
        } finally {
            channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        }
    }

    /** etcd behaves the same way, because its gRPC server sees the gateway's certificate instead of the client's. */
    @Test
    void certificateDoesNotAuthenticateAUserThroughTheGateway() throws Exception {
        startMutual(Map.of());
        enableAuth(List.of("root"));
        Issued root = ca.issue("root");
        assertThat(put(ca, root)).isEqualTo(Status.Code.OK);

        for (HttpClient.Version version : HttpClient.Version.values()) {
            assertThat(post(jdk(ca, root), version, "/v3/kv/put", "{\"key\":\"Zm9v\"}"))
                    .as("%s", version)
                    .contains(EtcdError.USER_EMPTY.text());
        }
    }

    @Test
    void gatewayAcceptsATokenBesideACertificateWithACommonName() throws Exception {
        startMutual(Map.of(Flag.BCRYPT_COST, "4"));
        ManagedChannel inProcess = server.channel();
        String token = new AuthFixture(inProcess).setUp().enable().token("root", AuthFixture.ROOT_PASSWORD);
        inProcess.shutdownNow();
        HttpRequest put = HttpRequest.newBuilder(
                        URI.create("https://localhost:" + address().getPort() + "/v3/kv/put"))
                .header("Authorization", token)
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"Zm9v\"}"))
                .build();
        HttpClient client =
                HttpClient.newBuilder().sslContext(jdk(ca, ca.issue("alice"))).build();

        assertThat(client.send(put, HttpResponse.BodyHandlers.ofString()).body())
                .contains("\"revision\":\"2\"");
    }

    @Test
    void certificateWithoutACommonNameIdentifiesNoUser() throws Exception {
        startMutual(Map.of());
        enableAuth(List.of("root"));
        ManagedChannel channel = channel(ca, ca.issue(""));
        try {
            assertThatThrownBy(() -> TestClient.of(channel).grant(0, 60))
                    .hasMessageContaining(EtcdError.USER_EMPTY.text());
        } finally {
            channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        }
    }

    @Test
    void generatedCertificateDoesNotDisableClientCertAuth() throws Exception {
        startMutual(Map.of(Flag.CERT_FILE, "", Flag.KEY_FILE, "", Flag.AUTO_TLS, "true"));
        SslContextBuilder tls = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(directory.resolve("data/fixtures/client/cert.pem").toFile());
        HttpRequest version = HttpRequest.newBuilder(
                        URI.create("https://127.0.0.1:" + address().getPort() + "/version"))
                .build();
        HttpClient anonymous = HttpClient.newBuilder()
                .sslContext(((JdkSslContext) tls.build()).context())
                .build();
        Issued shown = ca.issue("client");
        tls.keyManager(shown.certificate().toFile(), shown.key().toFile());
        HttpClient known = HttpClient.newBuilder()
                .sslContext(((JdkSslContext) tls.build()).context())
                .build();

        assertThat(known.send(version, HttpResponse.BodyHandlers.ofString()).statusCode())
                .isEqualTo(200);
        assertThatThrownBy(() -> anonymous.send(version, HttpResponse.BodyHandlers.ofString()))
                .isInstanceOf(IOException.class);
    }

    @Test
    void gatewayServesBothHttpVersions() throws Exception {
        start(Map.of());
        SSLContext tls = jdk(ca, null);
        for (HttpClient.Version version : HttpClient.Version.values()) {
            String put = post(tls, version, "/v3/kv/put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}");
            assertThat(put).as("%s", version).contains("\"revision\":");
            assertThat(post(tls, version, "/v3/kv/range", "{\"key\":\"Zm9v\"}"))
                    .as("%s", version)
                    .contains("\"value\":\"YmFy\"", "\"count\":\"1\"");
        }
    }

    private String post(SSLContext tls, HttpClient.Version version, String path, String body) throws Exception {
        HttpClient client =
                HttpClient.newBuilder().sslContext(tls).version(version).build();
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("https://localhost:" + address().getPort() + path))
                .timeout(Duration.ofSeconds(20))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(response.version()).isEqualTo(version);
        return response.body();
    }

    @Test
    void plainAndSecureClientsMayShareAPort() throws Exception {
        start(Map.of());
        int port = address().getPort();
        server.close();
        String both = "http://127.0.0.1:%d,https://127.0.0.1:%d".formatted(port, port);
        start(Map.of(Flag.LISTEN_CLIENT_URLS, both, Flag.ADVERTISE_CLIENT_URLS, both));

        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
        assertThat(exchange("GET /health HTTP/1.0\r\n\r\n"))
                .startsWith("HTTP/1.1 200 OK")
                .contains("\"true\"");
    }

    @Test
    void acceptsOnlyClientsSignedByTheCa() throws Exception {
        startMutual(Map.of());
        TestCa stranger = new TestCa(directory, "stranger");

        assertThat(put(ca, ca.issue("someone"))).isEqualTo(Status.Code.OK);
        assertThat(put(ca, null)).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(put(ca, stranger.issue("someone"))).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(put(ca, ca.issue("late", Instant.now().minusSeconds(60)))).isEqualTo(Status.Code.UNAVAILABLE);
        assertThatThrownBy(() -> get(jdk(ca, null), HttpClient.Version.HTTP_1_1, "/health"))
                .isInstanceOf(IOException.class);
        assertThat(get(jdk(ca, ca.issue("probe")), HttpClient.Version.HTTP_2, "/health")
                        .statusCode())
                .isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource({"RSA, RSA", "EC, RSA", "RSA, EC", "Ed25519, Ed25519", "EC, Ed25519", "Ed25519, RSA"})
    void everyKeyTypeWorksWithAnIntermediateCa(String rootKeyType, String below) throws Exception {
        ca = new TestCa(directory, "root", rootKeyType);
        TestCa intermediate = ca.intermediate("intermediate", below);
        install(intermediate.issue("server"));
        startMutual(Map.of());

        for (Issued shown : List.of(intermediate.issue("far"), ca.issue("near"))) {
            assertThat(get(jdk(ca, shown), HttpClient.Version.HTTP_2, "/health").statusCode())
                    .isEqualTo(200);
        }
        Issued stranger = new TestCa(directory, "stranger", below).issue("someone");
        assertThatThrownBy(() -> get(jdk(ca, stranger), HttpClient.Version.HTTP_2, "/health"))
                .isInstanceOf(IOException.class);
    }

    @Test
    void metricsAreServedWithTls() throws Exception {
        String url = "https://127.0.0.1:" + FreePorts.next();
        startMutual(Map.of(Flag.LISTEN_METRICS_URLS, url));
        HttpRequest metrics =
                HttpRequest.newBuilder(URI.create(url + "/metrics")).build();

        // etcd would accept this certificate only from the address that it names.
        Issued scraper = ca.issueFor("scraper", new GeneralName(GeneralName.iPAddress, "127.0.0.9"));
        HttpClient known = HttpClient.newBuilder().sslContext(jdk(ca, scraper)).build();
        assertThat(known.send(metrics, HttpResponse.BodyHandlers.ofString()).body())
                .contains("etcd_server_version");
        HttpClient unknown = HttpClient.newBuilder().sslContext(jdk(ca, null)).build();
        assertThatThrownBy(() -> unknown.send(metrics, HttpResponse.BodyHandlers.ofString()))
                .isInstanceOf(IOException.class);
    }

    @ParameterizedTest
    @CsvSource({"rw-------, 0", "rw-r-----, 1", "rw----r--, 1"})
    void keyReadableByOthersIsUsedWithAWarning(String mode, int warnings) throws Exception {
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString(mode));
        assertThat(loggedAtStart(SecretFiles.class, Map.of()))
                .filteredOn(line -> line.endsWith("file=%s mode=%s".formatted(key, mode)))
                .hasSize(warnings);
        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
    }

    private List<String> loggedAtStart(Class<?> by, Map<Flag, String> options) throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(by);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        logger.addAppender(logged);
        try {
            start(options);
        } finally {
            logger.detachAppender(logged);
        }
        return logged.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    @Test
    void newCertificateAppliesToTheNextConnection() throws Exception {
        start(Map.of());
        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
        TestCa other = new TestCa(directory, "other");

        install(other.issue("server"));

        assertThat(put(other, null)).isEqualTo(Status.Code.OK);
        assertThat(put(ca, null)).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void aCertificateWithoutItsKeyIsNotUsedYet() throws Exception {
        start(Map.of());
        TestCa other = new TestCa(directory, "other");
        Issued next = other.issue("server");

        Files.copy(next.certificate(), certificate, StandardCopyOption.REPLACE_EXISTING);
        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
        Files.writeString(key, "-----BEGIN PRIV");
        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
        Files.delete(key);
        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);

        Files.copy(next.key(), key);
        assertThat(put(other, null)).isEqualTo(Status.Code.OK);
    }

    @Test
    void newCaAppliesToTheNextConnection() throws Exception {
        Path trusted = directory.resolve("trusted.pem");
        Files.copy(ca.certificate(), trusted);
        startMutual(Map.of(Flag.TRUSTED_CA_FILE, trusted.toString()));
        TestCa other = new TestCa(directory, "other");
        Issued client = ca.issue("client");
        assertThat(put(ca, client)).isEqualTo(Status.Code.OK);

        Files.copy(other.certificate(), trusted, StandardCopyOption.REPLACE_EXISTING);

        assertThat(put(ca, client)).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(put(ca, other.issue("client"))).isEqualTo(Status.Code.OK);
    }

    /** Otherwise every file change and every closed member would leak native memory. */
    @Test
    void replacedTlsContextIsGarbageCollected() throws Exception {
        assumeThat(OpenSsl.isAvailable()).isTrue();
        SelfSigned generated = new SelfSigned(directory.resolve("made"), List.of("localhost"), 1);
        TlsConfig config = TlsConfig.verifyingNobody(generated, List.of(), List.of("TLSv1.3"));

        SslHandler handler =
                ServerTls.load(config, Runnable::run).newHandler(new EmbeddedChannel(), Unpooled.EMPTY_BUFFER);

        assertThat(handler.engine()).isInstanceOf(OpenSslEngine.class);
        ReferenceCountUtil.release(handler.engine());
    }

    @Test
    void revokedCertificatesAreRefusedFromTheNextConnectionOn() throws Exception {
        Path list = directory.resolve("crl.der");
        ca.revoke(list);
        startMutual(Map.of(Flag.CLIENT_CRL_FILE, list.toString()));
        Issued client = ca.issue("client");
        assertThat(put(ca, client)).isEqualTo(Status.Code.OK);

        ca.revoke(list, client);
        assertThat(put(ca, client)).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(put(ca, ca.issue("another"))).isEqualTo(Status.Code.OK);

        Files.writeString(list, "nonsense");
        assertThat(put(ca, ca.issue("another"))).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void openWatchEndsWhenItsCertificateIsRevokedOrItsCaIsRemoved(boolean revoke) throws Exception {
        Path list = directory.resolve("crl.der");
        ca.revoke(list);
        TestCa other = new TestCa(directory, "other");
        Path cas = Files.writeString(
                directory.resolve("cas.pem"),
                Files.readString(ca.certificate()) + Files.readString(other.certificate()));
        startMutual(Map.of(Flag.CLIENT_CRL_FILE, list.toString(), Flag.TRUSTED_CA_FILE, cas.toString()));
        Issued stolen = (revoke ? ca : other).issue("stolen");
        // The innocent connection is the older one, so it is checked before the other is closed.
        ManagedChannel innocent = channel(ca, (revoke ? ca : ca.intermediate("below", "EC")).issue("innocent"));
        ManagedChannel thief = channel(ca, stolen);
        try {
            WatchCall kept = watchOf(innocent);
            WatchCall lost = watchOf(thief);

            if (revoke) {
                ca.revoke(list, stolen);
            } else {
                Files.copy(ca.certificate(), cas, StandardCopyOption.REPLACE_EXISTING);
            }

            assertThat(lost.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            AuthFixture.put(innocent, "k");
            assertThat(kept.next().getEventsCount()).isEqualTo(1);
        } finally {
            innocent.shutdownNow();
            thief.shutdownNow();
        }
    }

    private static WatchCall watchOf(ManagedChannel channel) throws InterruptedException {
        WatchCall watch = WatchCall.open(channel);
        watch.create("k");
        assertThat(watch.next().getCreated()).isTrue();
        return watch;
    }

    @Test
    void certificateThatNamesNoUserCanMonitorButHasNoLeases() throws Exception {
        startMutual(Map.of(Flag.BCRYPT_COST, "4"));
        ManagedChannel alice = channel(ca, ca.issue("alice"));
        ManagedChannel monitor = channel(ca, ca.issue("monitor"));
        try {
            new AuthFixture(alice).setUp().enable();
            LeaseGrantRequest grant = Requests.grant(0, 600);
            long id = LeaseGrpc.newBlockingStub(alice).leaseGrant(grant).getID();

            var leases = LeaseGrpc.newBlockingStub(monitor);
            assertThat(List.of(
                            AuthFixture.failure(() -> leases.leaseGrant(grant)),
                            AuthFixture.failure(() -> leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance())),
                            AuthFixture.failure(() -> leases.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder()
                                    .setID(id)
                                    .build())),
                            AuthFixture.failure(() -> leases.leaseRevoke(
                                    LeaseRevokeRequest.newBuilder().setID(id).build()))))
                    .allMatch(failure -> failure.startsWith("PERMISSION_DENIED"));
            assertThat(TestClient.of(monitor).status().getLeader()).isNotZero();
        } finally {
            alice.shutdownNow();
            monitor.shutdownNow();
        }
    }

    @Test
    void certificatesMustBeForAnAllowedName() throws Exception {
        startMutual(Map.of(Flag.CLIENT_CERT_ALLOWED_HOSTNAME, "elsewhere,example.com"));
        assertThat(put(ca, ca.issue("elsewhere"))).isEqualTo(Status.Code.UNAVAILABLE);
        server.close();

        startMutual(Map.of(Flag.CLIENT_CERT_ALLOWED_HOSTNAME, "elsewhere,localhost"));
        assertThat(put(ca, ca.issue("elsewhere"))).isEqualTo(Status.Code.OK);
    }

    @Test
    void certificatesMustHaveAnAllowedCommonName() throws Exception {
        startMutual(Map.of(Flag.CLIENT_CERT_ALLOWED_CN, "alice,bob"));

        assertThat(put(ca, ca.issue("localhost"))).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(put(ca, ca.issue("bob"))).isEqualTo(Status.Code.OK);
    }

    @Test
    void versionsAndCipherSuitesAreConfigurable() throws Exception {
        start(Map.of(
                Flag.TLS_MAX_VERSION, "TLS1.2",
                Flag.CIPHER_SUITES, "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"));
        assertThat(handshake("TLSv1.2")).isEqualTo("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384");
        assertThatThrownBy(() -> handshake("TLSv1.3")).isInstanceOf(IOException.class);
        server.close();

        start(Map.of(Flag.TLS_MIN_VERSION, "TLS1.3"));
        assertThat(handshake("TLSv1.3")).startsWith("TLS_AES");
        assertThatThrownBy(() -> handshake("TLSv1.2")).isInstanceOf(IOException.class);
    }

    private String handshake(String version) throws IOException {
        try (SSLSocket socket = (SSLSocket) jdk(ca, null).getSocketFactory().createSocket()) {
            socket.connect(address());
            socket.setSoTimeout(20_000);
            socket.setEnabledProtocols(new String[] {version});
            socket.startHandshake();
            return socket.getSession().getCipherSuite();
        }
    }

    @Test
    void versionsBefore12AreRefused() throws Exception {
        start(Map.of());

        assertThat(responseToHello(3)).as("to TLS 1.2").isEqualTo(HANDSHAKE);
        assertThat(responseToHello(2)).as("to TLS 1.1").isNotEqualTo(HANDSHAKE);
    }

    /**
     * Returns the record type sent in response to a ClientHello of version 3.{@code minor}, or -1 if there is none.
     * Java's own client does not speak the old versions.
     */
    private int responseToHello(int minor) throws IOException {
        ByteBuffer hello = ByteBuffer.allocate(76);
        hello.put(new byte[] {HANDSHAKE, 3, 1, 0, 71, 1, 0, 0, 67, 3, (byte) minor});
        hello.put(new byte[32]); // the client random; then no session, two cipher suites, no compression, extensions
        hello.put(new byte[] {0, 0, 4, (byte) 0xc0, 0x2b, (byte) 0xc0, 0x09, 1, 0, 0, 22});
        hello.put(new byte[] {0, 10, 0, 4, 0, 2, 0, 23}); // the curve P-256
        hello.put(new byte[] {0, 11, 0, 2, 1, 0}); // uncompressed EC points
        hello.put(new byte[] {0, 13, 0, 4, 0, 2, 4, 3}); // ECDSA with SHA-256
        try (Socket socket = new Socket()) {
            socket.connect(address());
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(hello.array());
            return socket.getInputStream().read();
        }
    }

    @Test
    void connectionWithoutAHandshakeIsClosed() throws Exception {
        start(Map.of());

        assertThat(exchange("GET /health HTTP/1.1\r\nHost: x\r\n\r\n")).isEmpty();
        assertThat(exchange("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")).isEmpty();
        assertThat(exchange("\u0016\u0003\u0001\u0000\u0005nonsense")).doesNotContain("HTTP");
        assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
    }

    @Test
    void plaintextPortClosesTlsConnections() throws Exception {
        start(Map.of(
                Flag.CERT_FILE,
                "",
                Flag.KEY_FILE,
                "",
                Flag.LISTEN_CLIENT_URLS,
                "http://127.0.0.1:0",
                Flag.ADVERTISE_CLIENT_URLS,
                "http://127.0.0.1:0"));

        assertThatThrownBy(() -> handshake("TLSv1.3")).isInstanceOf(IOException.class);
        assertThat(exchange("GET /health HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200 OK");
    }

    @Test
    void halfOpenHandshakesDoNotBlockOtherClients() throws Exception {
        start(Map.of());
        Socket[] silent = new Socket[200];
        try {
            for (int i = 0; i < silent.length; i++) {
                silent[i] = new Socket();
                silent[i].connect(address());
                silent[i].getOutputStream().write(new byte[] {22, 3, 1, 2, 0});
            }
            assertThat(put(ca, null)).isEqualTo(Status.Code.OK);
        } finally {
            for (Socket socket : silent) {
                if (socket != null) {
                    socket.close();
                }
            }
        }
    }

    /** Sends the bytes and returns all that the server sends until it closes the connection. */
    private String exchange(String bytes) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(address());
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(bytes.getBytes(US_ASCII));
            InputStream reply = socket.getInputStream();
            try {
                return new String(reply.readAllBytes(), US_ASCII);
            } catch (java.net.SocketException reset) {
                return "";
            }
        }
    }

    @Test
    void aGeneratedCertificateIsKept() throws Exception {
        Map<Flag, String> options = Map.of(
                Flag.CERT_FILE, "", Flag.KEY_FILE, "", Flag.AUTO_TLS, "true", Flag.SELF_SIGNED_CERT_VALIDITY, "3");
        start(options);
        Path generated = directory.resolve("data/fixtures/client/cert.pem");
        byte[] first = Files.readAllBytes(generated);
        assertThat(Files.getPosixFilePermissions(generated.resolveSibling("key.pem")))
                .hasSize(2);
        SSLContext tls = ((JdkSslContext) SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(generated.toFile())
                        .build())
                .context();
        try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket()) {
            socket.connect(address());
            socket.startHandshake();
            X509Certificate shown = (X509Certificate) socket.getSession().getPeerCertificates()[0];
            assertThat(shown.getNotAfter().toInstant())
                    .isBetween(
                            Instant.now().plus(Duration.ofDays(3 * 365 - 1)),
                            Instant.now().plus(Duration.ofDays(3 * 366)));
        }
        server.close();

        start(options);
        assertThat(Files.readAllBytes(generated)).isEqualTo(first);
    }

    @Test
    void unusableFilesAreReportedAtStart() throws Exception {
        Files.copy(ca.issue("another").key(), key, StandardCopyOption.REPLACE_EXISTING);
        assertThatThrownBy(() -> start(Map.of()))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("private key does not match public key");

        Files.delete(key);
        assertThatThrownBy(() -> start(Map.of()))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("server.key");
    }

    /** Otherwise the operator would have to start all other members to see the error. */
    @Test
    void unusableFilesAreReportedWithoutWaitingForPeers() throws Exception {
        Files.delete(key);
        String mine = "http://127.0.0.1:" + FreePorts.next();
        Map<Flag, String> oneOfTwo = Map.of(
                Flag.NAME,
                "a",
                Flag.LISTEN_PEER_URLS,
                mine,
                Flag.INITIAL_ADVERTISE_PEER_URLS,
                mine,
                Flag.INITIAL_CLUSTER,
                "a=" + mine + ",b=http://127.0.0.1:" + FreePorts.next());

        assertThatThrownBy(() -> start(oneOfTwo))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("server.key");
    }
}
