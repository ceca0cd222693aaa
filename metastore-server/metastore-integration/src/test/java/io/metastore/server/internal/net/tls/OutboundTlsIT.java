package io.metastore.server.internal.net.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.internal.features.diagnostics.stats.StatsCommand;
import io.metastore.server.internal.features.standby.command.StandbyCommand;
import io.metastore.server.process.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The subcommands and a joining member as TLS clients. The standby uses the subcommands' TLS code. */
@Timeout(120)
class OutboundTlsIT {
    private static final String P256 = "secp256r1";

    @TempDir
    Path directory;

    private final TestCertificate ca;
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(output, true, UTF_8);

    OutboundTlsIT() throws Exception {
        ca = new TestCertificate(null, P256).ca();
    }

    @ParameterizedTest
    @CsvSource({"secp521r1, secp256r1", "Ed25519, secp256r1", "secp256r1, Ed25519", "rsa2048, secp256r1"})
    void subcommandsAcceptEveryFormOfCertificate(String serverKey, String clientKey) throws Exception {
        TestCertificate server = forLoopback(ca, serverKey);
        if (serverKey.startsWith("rsa")) {
            server.with(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyEncipherment));
        }
        try (MetaStoreServer member = serve(server);
                ServerSocket silent = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
            String url = member.clientEndpoints().get(0);
            String file = directory.resolve("saved.db").toString();
            String silentFirst = "127.0.0.1:" + silent.getLocalPort() + "," + url;

            assertThat(List.of(
                            SnapshotCommand.run(line(url, clientKey, "save", file), Map.of(), out, out),
                            StatsCommand.run(line(url, clientKey, "prefixes"), Map.of(), out, out),
                            StandbyCommand.run(line(silentFirst, clientKey, "status"), out, out)))
                    .as(output.toString(UTF_8))
                    .containsOnly(0);
        }
    }

    @Test
    void subcommandsRejectACertificateForAnotherHost() throws Exception {
        try (MetaStoreServer member = serve(ca.issue().named(GeneralName.dNSName, "other.test"))) {
            String url = member.clientEndpoints().get(0);

            assertThat(StandbyCommand.run(line(url, P256, "status"), out, out)).isEqualTo(1);
            assertThat(StatsCommand.run(line(url, P256, "prefixes"), Map.of(), out, out))
                    .isEqualTo(1);
            assertThat(output.toString(UTF_8).lines())
                    .hasSize(2)
                    .allMatch(error -> error.matches(".*TLS handshake.*other.test.*"));
        }
    }

    @Test
    void subcommandsVerifyAServerByItsUri() throws Exception {
        String own = "spiffe://example.org/etcd";
        try (MetaStoreServer member = serve(ca.issueWorkload(own))) {
            String url = member.clientEndpoints().get(0);

            assertThat(stats(url, "--server-uri=urn:other," + own)).isZero();
            assertThat(stats(url)).isEqualTo(1);
            assertThat(stats(url, "--server-uri=" + own + "2")).isEqualTo(1);
            assertThat(output.toString(UTF_8))
                    .contains("by its URI (URI " + own + ")", "valid for the URIs [" + own + "]");

            assertThat(stats(url, "--server-uri=")).isEqualTo(128);
            assertThat(stats(url, "--server-uri=" + own, "--insecure-skip-tls-verify"))
                    .isEqualTo(128);
            assertThat(stats("http://" + url, "--server-uri=" + own)).isEqualTo(128);
        }
    }

    @Test
    void neitherTheHostNorAVariableReplacesTheServerUri() throws Exception {
        try (MetaStoreServer member = serve(forLoopback(ca, P256))) {
            List<String> line = List.of("prefixes", "--server-uri=spiffe://example.org/etcd");
            String client = file(ca.issue());
            Map<String, String> variables = Map.of(
                    "ETCDCTL_ENDPOINTS",
                    member.clientEndpoints().get(0),
                    "ETCDCTL_CACERT",
                    file(ca),
                    "ETCDCTL_CERT",
                    client,
                    "ETCDCTL_KEY",
                    client,
                    "ETCDCTL_INSECURE_SKIP_TLS_VERIFY",
                    "true");

            assertThat(StatsCommand.run(line, variables, out, out)).isEqualTo(1);
            assertThat(output.toString(UTF_8)).contains("valid for the URIs []");
        }
    }

    private int stats(String url, String... options) throws Exception {
        List<String> line = line(url, P256, "prefixes");
        line.addAll(List.of(options));
        return StatsCommand.run(line, Map.of(), out, out);
    }

    @Test
    void failedJoinNamesTls() throws Exception {
        String first = "https://127.0.0.1:" + FreePorts.next();
        TestCertificate otherCa = new TestCertificate(null, P256).ca();
        TestCertificate clientOnly = forLoopback(ca, P256)
                .with(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_clientAuth));
        try (MetaStoreServer member = peer(first, forLoopback(ca, P256), ca).build()) {
            member.start();

            assertThatThrownBy(() -> join(first, forLoopback(ca, P256), otherCa))
                    .hasMessageContainingAll("TLS handshake with " + first, "x509");
            assertThatThrownBy(() -> join(first, forLoopback(otherCa, P256), ca))
                    .hasMessageContainingAll("TLS", first);
            assertThatThrownBy(() -> join(first.replace("https", "http"), forLoopback(ca, P256), ca))
                    .hasMessageContaining("may require TLS");
            assertThatThrownBy(() -> join(first, clientOnly, ca)).hasMessageContainingAll("TLS", "lacks serverAuth");
        }
    }

    private void join(String first, TestCertificate own, TestCertificate trusted) throws Exception {
        String url = "https://127.0.0.1:" + FreePorts.next();
        try (MetaStoreServer member = peer(url, own, trusted)
                .name("second")
                .option(Flag.INITIAL_CLUSTER, "default=" + first + ",second=" + url)
                .option(Flag.INITIAL_CLUSTER_STATE, "existing")
                .build()) {
            member.start();
        }
    }

    private MetaStoreServer.Builder peer(String url, TestCertificate own, TestCertificate trusted) throws Exception {
        return member().option(Flag.LISTEN_PEER_URLS, url)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, url)
                .option(Flag.PEER_CERT_FILE, file(own))
                .option(Flag.PEER_KEY_FILE, file(own))
                .option(Flag.PEER_TRUSTED_CA_FILE, file(trusted));
    }

    private MetaStoreServer serve(TestCertificate own) throws Exception {
        return member().option(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.CERT_FILE, file(own))
                .option(Flag.KEY_FILE, file(own))
                .option(Flag.TRUSTED_CA_FILE, file(ca))
                .build()
                .start();
    }

    private MetaStoreServer.Builder member() throws Exception {
        return MetaStoreServer.builder()
                .dataDir(Files.createTempDirectory(directory, "data"))
                .option(Flag.STORAGE_ENGINE, "memory");
    }

    private List<String> line(String endpoints, String keyType, String... command) throws Exception {
        String client = file(ca.issue(keyType));
        List<String> line = new ArrayList<>(List.of(command));
        line.addAll(List.of("--endpoints=" + endpoints, "--cacert=" + file(ca), "--cert=" + client, "--key=" + client));
        return line;
    }

    private static TestCertificate forLoopback(TestCertificate issuer, String keyType) throws Exception {
        return issuer.issue(keyType).named(GeneralName.iPAddress, "127.0.0.1");
    }

    private String file(TestCertificate certificate) throws Exception {
        String pem = certificate.pem() + TestCertificate.block("PRIVATE KEY", certificate.pkcs8());
        return Files.writeString(Files.createTempFile(directory, "tls", ".pem"), pem)
                .toString();
    }
}
