package io.metastore.server.internal.net.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.internal.tls.Pem;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.net.tls.TestCa.Issued;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import org.bouncycastle.asn1.x509.GeneralName;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a member with auth that allows clients by URI or by one common name, and takes user names from URIs. */
@Timeout(60)
@Tag("long")
class WorkloadIdentityTest {
    private static final String ADMIN = "spiffe://example.org/admin";
    private static final String GUEST = "spiffe://example.org/guest";
    private static final String LEGACY = "urn:example:legacy";
    private static final String NO_USER = "etcdserver: user name is empty";

    @TempDir
    static Path directory;

    private static TestCa ca;
    private static MetaStoreServer server;

    @BeforeAll
    static void start() throws Exception {
        ca = new TestCa(directory, "ca");
        Issued own = ca.issue("server");
        server = MetaStoreServer.builder()
                .dataDir(directory.resolve("data"))
                .engine(StorageEngine.MEMORY)
                .option(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.CERT_FILE, own.certificate().toString())
                .option(Flag.KEY_FILE, own.key().toString())
                .option(Flag.TRUSTED_CA_FILE, ca.certificate().toString())
                .option(Flag.CLIENT_CERT_AUTH, "true")
                .option(Flag.CLIENT_CERT_ALLOWED_URI, ADMIN + "," + GUEST + "," + LEGACY)
                .option(Flag.CLIENT_CERT_ALLOWED_CN, "root")
                .option(Flag.CLIENT_CERT_URI_AS_USER, "true")
                .option(Flag.AUDIT_LOG, directory.resolve("audit.log").toString())
                .build()
                .start();
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(server.channel());
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
        for (String user : List.of("root", ADMIN)) {
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(user)
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                    .build());
            auth.userGrantRole(Requests.grantRole(user, "root"));
        }
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static Status put(Issued shown) throws Exception {
        SslContext tls = GrpcSslContexts.forClient()
                .trustManager(ca.certificate().toFile())
                .keyManager(shown.certificate().toFile(), shown.key().toFile())
                .build();
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", server.clientUrls().get(0).getPort())
                .sslContext(tls)
                .build();
        try {
            TestClient.of(channel).within(20).put("k");
            return Status.OK;
        } catch (StatusRuntimeException failure) {
            return failure.getStatus();
        } finally {
            channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        }
    }

    @Test
    void theUriIsTheUser() throws Exception {
        assertThat(put(ca.issueWorkload(ADMIN)).getCode()).isEqualTo(Status.Code.OK);
        assertThat(put(ca.issueWorkload(GUEST)).getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
    }

    @ParameterizedTest
    @ValueSource(strings = {ADMIN + "/", ADMIN + "2", "spiffe://example.org/Admin", "spiffe://EXAMPLE.org/admin"})
    void matchingIsExact(String uri) throws Exception {
        assertThat(put(ca.issueWorkload(uri)).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void severalUrisNameNoUser() throws Exception {
        assertThat(put(ca.issueFor("root", TestCa.uri("urn:a"), TestCa.uri("urn:b")))
                        .getDescription())
                .isEqualTo(NO_USER);
    }

    @Test
    void spiffeIdMustBeTheOnlyUri() throws Exception {
        assertThat(put(ca.issueWorkload(ADMIN, GUEST)).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void theCommonNameCanAllowAClientButNeverNamesItsUser() throws Exception {
        assertThat(put(ca.issue("root")).getDescription()).isEqualTo(NO_USER);
        assertThat(put(ca.issueFor("root", TestCa.uri(GUEST))).getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(put(ca.issue("alice")).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void aUriWithoutASchemeNamesNoUser() throws Exception {
        assertThat(put(ca.issueFor("root", TestCa.uri("root"))).getDescription())
                .isEqualTo(NO_USER);
    }

    /** The JDK checks no name of a certificate if it cannot parse one of them, such as an empty mail address. */
    @Test
    void restrictedCaCannotIssueAnotherUri() throws Exception {
        GeneralName unparsable = new GeneralName(GeneralName.rfc822Name, "");
        TestCa own = ca.intermediateFor("own", TestCa.uri("example.org"));
        TestCa other = ca.intermediateFor("other", TestCa.uri("team.example.org"));

        assertThat(put(own.issueFor("a", TestCa.uri(ADMIN), unparsable)).getCode())
                .isEqualTo(Status.Code.OK);
        assertThat(put(other.issueWorkload(ADMIN)).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(put(other.issueFor("b", TestCa.uri(ADMIN), unparsable)).getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void auditLogDescribesACertificateThatNamesNoUser() throws Exception {
        put(ca.issueFor("", TestCa.uri(LEGACY), TestCa.uri("urn:a\nb")));

        Eventually.await(
                Duration.ofSeconds(20),
                () -> "the audit line",
                () -> Files.readString(directory.resolve("audit.log"))
                        .contains("\"certificate\":\"" + LEGACY + " urn:a?b\""));
    }

    /** A Java client resumes its session, and with it the certificate of its first handshake. */
    @Test
    void clientThatHasRotatedItsCertificateIsServedAfterTheOldOneExpires() throws Exception {
        Instant expiry = Instant.now().plusSeconds(5);
        RotatingKeys keys = new RotatingKeys(ca.issueWorkload(expiry, ADMIN));
        List<Client> clients = new ArrayList<>();
        for (String version : List.of("TLSv1.2", "TLSv1.3")) {
            // The first gets BoringSSL, and the second the JDK.
            for (String application : List.of("h2", "http/1.1")) {
                SslContext tls = SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(ca.certificate().toFile())
                        .keyManager(keys)
                        .build();
                clients.add(new Client(((JdkSslContext) tls).context(), version, application));
            }
        }
        for (Client client : clients) {
            // On a stalled machine the certificate can expire first, which leaves no session to resume.
            assertThat(client.isServed() || Instant.now().plusSeconds(1).isAfter(expiry))
                    .isTrue();
        }
        Instant sessionsEnded = Instant.now().plusSeconds(3);

        keys.current = ca.issueWorkload(ADMIN);
        Eventually.await(
                Duration.ofSeconds(20),
                () -> "the expiry",
                () -> Instant.now().isAfter(expiry) && Instant.now().isAfter(sessionsEnded));

        assertThat(clients).allMatch(Client::isServed);
    }

    private record Client(SSLContext tls, String version, String application) {
        /** Whether the member sends anything after the handshake. It closes a rejected connection instead. */
        boolean isServed() {
            int port = server.clientUrls().get(0).getPort();
            try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", port)) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setProtocols(new String[] {version});
                parameters.setApplicationProtocols(new String[] {application});
                socket.setSSLParameters(parameters);
                String request = application.equals("h2")
                        ? "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + "\0\0\0\4\0\0\0\0\0"
                        : "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n";
                socket.getOutputStream().write(request.getBytes(US_ASCII));
                return socket.getInputStream().read() >= 0;
            } catch (IOException rejected) {
                return false;
            }
        }
    }

    /** Presents whichever certificate is current, as SPIFFE's Java library does. */
    private static final class RotatingKeys extends X509ExtendedKeyManager {
        volatile Issued current;

        RotatingKeys(Issued first) {
            current = first;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            try {
                return Pem.certificates(Files.readAllBytes(current.certificate()));
            } catch (IOException | GeneralSecurityException unreadable) {
                throw new AssertionError(unreadable);
            }
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            try {
                return Pem.privateKeyOf(
                        Files.readAllBytes(current.key()), getCertificateChain(alias)[0].getPublicKey());
            } catch (IOException | GeneralSecurityException unreadable) {
                throw new AssertionError(unreadable);
            }
        }

        @Override
        public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            return "current";
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            return new String[] {"current"};
        }

        @Override
        public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            return null;
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            return null;
        }
    }
}
