package io.metastore.embedded;

import static io.metastore.embedded.Checks.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.testing.Ports;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.SelfSigned;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class RemoteBuilderTest {
    private static final BouncyCastleProvider PROVIDER = new BouncyCastleProvider();

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"EC,SHA256withECDSA", "RSA,SHA256withRSA", "Ed25519,Ed25519"})
    void connectsWithMutualTls(String algorithm, String signature) throws Exception {
        // Only Bouncy Castle's EC keys keep their curve when they are written as SEC 1.
        KeyPairGenerator generator = algorithm.equals("RSA")
                ? KeyPairGenerator.getInstance(algorithm)
                : KeyPairGenerator.getInstance(algorithm, PROVIDER);
        generator.initialize(algorithm.equals("RSA") ? 2048 : 256);
        KeyPair keys = generator.generateKeyPair();
        X509Certificate own = selfSigned(keys, signature);
        Path certificate = writePem("client.pem", own);
        Path key = writePem("client-key.pem", keys.getPrivate());
        try (TestCluster cluster = TestCluster.builder()
                .tls(true)
                .flags("--client-cert-auth", "--trusted-ca-file=" + certificate)
                .start()) {
            List<URI> endpoints = cluster.clientEndpoints();
            RemoteBuilder mutual = MetaStore.remote(endpoints).clientCertificate(certificate, key);
            try (RemoteClient distrustful = mutual.connect();
                    RemoteClient client =
                            mutual.trustedCa(cluster.certificate()).connect();
                    RemoteClient anonymous = MetaStore.remote(endpoints)
                            .trustedCa(cluster.certificate())
                            .timeout(Duration.ofSeconds(1))
                            .connect()) {
                assertThatThrownBy(() -> distrustful.put("k", ""))
                        .isInstanceOf(RejectedException.class)
                        .hasMessageContaining("PKIX");
                assertRejected(Reason.UNAVAILABLE, () -> anonymous.put("k", ""));
                assertThat(client.putIfAbsent("k", "")).isTrue();
            }
        }
    }

    @Test
    void sslContextVerifiesTheHostName() throws Exception {
        CertificateFiles files = new SelfSigned(directory, List.of("localhost"), 1).files();
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null);
        try (InputStream pem = Files.newInputStream(files.certificate())) {
            trusted.setCertificateEntry(
                    "member", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        try (TestCluster cluster = TestCluster.builder()
                .tls(true)
                .flags("--cert-file=" + files.certificate(), "--key-file=" + files.key())
                .start()) {
            int port = cluster.clientEndpoints().get(0).getPort();
            try (RemoteClient byName =
                            MetaStore.remote("localhost:" + port).tls(context).connect();
                    RemoteClient renamed = MetaStore.remote("127.0.0.1:" + port)
                            .tls(context)
                            .tlsServerName("localhost")
                            .connect();
                    RemoteClient misnamed = MetaStore.remote("localhost:" + port)
                            .trustedCa(files.certificate())
                            .tlsServerName("other.test")
                            .connect();
                    RemoteClient byAddress =
                            MetaStore.remote("127.0.0.1:" + port).tls(context).connect()) {
                assertThat(byName.get("k")).isEmpty();
                assertThat(renamed.get("k")).isEmpty();
                assertThatThrownBy(() -> misnamed.get("k")).hasMessageContainingAll("TLS handshake", "other.test");
                assertThatThrownBy(() -> byAddress.get("k")).hasMessageContaining("subject alternative names");
            }
        }
    }

    @Test
    void verifiesAMemberByItsUriAndPresentsARepeatedCertificate() throws Exception {
        String id = "spiffe://example.org/etcd";
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", PROVIDER);
        generator.initialize(256);
        KeyPair keys = generator.generateKeyPair();
        GeneralNames names = new GeneralNames(new GeneralName(GeneralName.uniformResourceIdentifier, id));
        Path certificate = writePem(
                "svid.pem",
                selfSigned(keys, "SHA256withECDSA", Extension.create(Extension.subjectAlternativeName, false, names)));
        Files.writeString(certificate, Files.readString(certificate).repeat(3));
        Path key = writePem("svid-key.pem", keys.getPrivate());
        try (MetaStoreServer member = MetaStoreServer.builder()
                .dataDir(directory.resolve("data"))
                .option(Flag.STORAGE_ENGINE, "memory")
                .option(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.CERT_FILE, certificate.toString())
                .option(Flag.KEY_FILE, key.toString())
                .option(Flag.TRUSTED_CA_FILE, certificate.toString())
                .build()
                .start()) {
            RemoteBuilder builder = MetaStore.remote(member.clientEndpoints().get(0))
                    .trustedCa(certificate)
                    .clientCertificate(certificate, key);
            try (RemoteClient byHost = builder.connect();
                    RemoteClient byUri = builder.tlsServerUri(id).connect();
                    RemoteClient byOtherUri = builder.tlsServerUri(id + "2").connect()) {
                assertThat(byUri.get("k")).isEmpty();
                assertThatThrownBy(() -> byHost.get("k")).hasMessageContainingAll("TLS handshake", id);
                assertThatThrownBy(() -> byOtherUri.get("k")).hasMessageContaining("valid for the URIs [" + id + "]");
            }
        }
        assertThatThrownBy(MetaStore.remote("a:1").tls(SSLContext.getDefault()).tlsServerUri(id)::connect)
                .hasMessageContaining("not both");
        assertThatThrownBy(MetaStore.remote("http://a:1").tlsServerUri(id)::connect)
                .hasMessageContaining("not https");
    }

    @Test
    void logsInWhenAuthIsEnabledUnderAClientCertificate() throws Exception {
        CertificateFiles server = new SelfSigned(directory, List.of("127.0.0.1"), 1).files();
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC", PROVIDER);
        generator.initialize(256);
        KeyPair keys = generator.generateKeyPair();
        Path certificate = writePem("client.pem", selfSigned(keys, "SHA256withECDSA"));
        URI plain = Ports.freeUrl();
        String secure = "https://" + Ports.freeUrl().getAuthority();
        try (MetaStore store = MetaStore.inMemory()
                        .flags(
                                "--listen-client-urls=" + plain + "," + secure,
                                "--cert-file=" + server.certificate(),
                                "--key-file=" + server.key(),
                                "--client-cert-auth",
                                "--trusted-ca-file=" + certificate,
                                "--bcrypt-cost=4")
                        .start();
                RemoteClient client = MetaStore.remote(secure)
                        .trustedCa(server.certificate())
                        .clientCertificate(certificate, writePem("client-key.pem", keys.getPrivate()))
                        .credentials("root", "open-sesame")
                        .connect()) {
            BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
            client.watch("k", events::add);
            Checks.post(plain, "auth/user/add", "{'name':'root','password':'open-sesame'}");
            Checks.post(plain, "auth/user/grant", "{'user':'root','role':'root'}");
            Checks.post(plain, "auth/enable", "{}");

            assertRejected(Reason.UNAUTHENTICATED, () -> store.client().get("k"));
            assertThat(client.put("k", "")).isEqualTo(events.take().revision());
        }
    }

    @Test
    void rejectsInvalidSettings() throws Exception {
        String address = Ports.freeUrl().getAuthority();
        Path empty = Files.createFile(directory.resolve("empty.pem"));
        Map.of(
                        "at least one endpoint", MetaStore.remote(),
                        "expected an endpoint", MetaStore.remote("ftp://" + address),
                        "out of range", MetaStore.remote("127.0.0.1:70000"),
                        "must not contain credentials", MetaStore.remote("http://user:password@" + address),
                        "not https", MetaStore.remote("http://" + address).trustedCa(empty),
                        "missing.pem", MetaStore.remote(address).trustedCa(directory.resolve("missing.pem")),
                        "no certificate in the file", MetaStore.remote(address).clientCertificate(empty, empty),
                        "not both", MetaStore.remote(address).trustedCa(empty).tls(SSLContext.getDefault()),
                        "must be positive", MetaStore.remote(address).timeout(Duration.ZERO))
                .forEach((message, builder) -> assertThatThrownBy(builder::connect)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(message));
    }

    private static X509Certificate selfSigned(KeyPair keys, String signature) throws Exception {
        return selfSigned(
                keys, signature, Extension.create(Extension.basicConstraints, true, new BasicConstraints(true)));
    }

    private static X509Certificate selfSigned(KeyPair keys, String signature, Extension extension) throws Exception {
        X500Name name = new X500Name("CN=client");
        Date end = Date.from(Instant.now().plus(Duration.ofDays(1)));
        return new JcaX509CertificateConverter()
                .getCertificate(
                        new JcaX509v3CertificateBuilder(name, BigInteger.ONE, new Date(0), end, name, keys.getPublic())
                                .addExtension(extension)
                                .build(new JcaContentSignerBuilder(signature)
                                        .setProvider(PROVIDER)
                                        .build(keys.getPrivate())));
    }

    /** Writes an EC key as SEC 1, an RSA key as PKCS #1, and any other as PKCS #8. */
    private Path writePem(String name, Object content) throws IOException {
        Path file = directory.resolve(name);
        try (JcaPEMWriter pem = new JcaPEMWriter(Files.newBufferedWriter(file))) {
            pem.writeObject(content);
        }
        return file;
    }
}
