package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.Listener;
import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.SelfSigned;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.net.tls.PeerClientTls;
import io.metastore.server.internal.net.tls.ServerTls;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.net.tls.TestCa.Issued;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.bouncycastle.asn1.x509.GeneralName;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests mutual TLS between peers on the loopback interface, without Raft. */
@Timeout(60)
@Tag("long")
class PeerTlsTest {
    private static final Duration BOUND = Duration.ofSeconds(20);
    private static final String MEMBER = "spiffe://example.org/etcd";
    private static final List<String> VERSIONS = List.of("TLSv1.2", "TLSv1.3");

    @TempDir
    Path directory;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final List<PeerNetwork> networks = new ArrayList<>();
    private TestCa ca;

    @BeforeEach
    void newCa() {
        ca = new TestCa(directory, "peers");
    }

    @AfterEach
    void close() {
        networks.forEach(PeerNetwork::close);
        timer.shutdownNow();
    }

    /** A member's TLS settings. The defaults are {@code --peer-client-cert-auth} and the first CA. */
    private final class TlsSettings {
        private final @Nullable Issued shown;
        private @Nullable Path trusted = ca.certificate();
        private @Nullable Path revoked;
        private @Nullable Issued called;
        private List<String> hosts = List.of();
        private List<String> commonNames = List.of();
        private List<String> uris = List.of();
        private boolean verifiesAddresses = true;

        TlsSettings(@Nullable Issued shown) {
            this.shown = shown;
        }

        TlsConfig config() {
            return new TlsConfig(
                    shown == null ? null : shown.files(),
                    called == null ? null : called.files(),
                    null,
                    trusted,
                    trusted != null,
                    revoked,
                    new AllowedNames(hosts, commonNames, uris),
                    verifiesAddresses,
                    List.of(),
                    VERSIONS,
                    false);
        }
    }

    private TlsConfig mutual(Issued shown) {
        return new TlsSettings(shown).config();
    }

    private TlsConfig selfSigned(String fixtures) {
        SelfSigned certificate = new SelfSigned(directory.resolve(fixtures), List.of("127.0.0.1"), 1);
        return TlsConfig.verifyingNobody(certificate, List.of(), VERSIONS);
    }

    /** Starts a member. It listens in plaintext if {@code listening} is null. */
    private URI member(long id, @Nullable TlsConfig listening, TlsConfig calling) throws Exception {
        int port = FreePorts.next();
        URI url = URI.create((listening == null ? "http" : "https") + "://127.0.0.1:" + port);
        InetSocketAddress address = new InetSocketAddress("127.0.0.1", port);
        PeerNetwork network = PeerNetwork.start(
                new PeerNetwork.Settings(
                        1,
                        id,
                        List.of(url),
                        List.of(new Listener(address, listening == null, listening != null, Listener.Traffic.GRPC)),
                        listening == null ? null : ServerTls.load(listening, timer),
                        new PeerDialer(PeerClientTls.load(calling), null),
                        TestDialers.sharedKey(),
                        1 << 20,
                        "test-" + id + "-",
                        Duration.ofSeconds(1),
                        reporter -> {}),
                new ClusterView() {
                    @Override
                    public boolean wasRemoved(long member) {
                        return false;
                    }

                    @Override
                    public MembersResponse members() {
                        return MembersResponse.getDefaultInstance();
                    }
                });
        network.handle("echo", (from, body, reply) -> reply.answered(body));
        networks.add(network);
        return url;
    }

    private static boolean reaches(PeerNetwork from, long to) throws Exception {
        return Eventually.holds(Duration.ofMillis(100), () -> from.connect(0).reachable(to))
                || from.connect(0).awaitReachable(to, 500);
    }

    private PeerNetwork caller(long id, URI first, TlsConfig calling) throws Exception {
        member(id, null, calling);
        PeerNetwork caller = networks.get(networks.size() - 1);
        caller.suggest(11, List.of(first));
        return caller;
    }

    /** Asserts that a member with this configuration reaches the first member. */
    private void assertAccepted(long id, URI first, TlsConfig calling) throws Exception {
        PeerNetwork caller = caller(id, first, calling);
        Eventually.await(BOUND, () -> "a connection", () -> reaches(caller, 11));
    }

    /** Asserts that a member with this configuration cannot reach the first. Each case also has an accepted control. */
    private void assertRejected(long id, URI first, TlsConfig calling) throws Exception {
        PeerNetwork caller = caller(id, first, calling);
        for (int i = 0; i < 3; i++) {
            assertThat(reaches(caller, 11)).isFalse();
        }
    }

    private static GeneralName host(String name) {
        return new GeneralName(GeneralName.dNSName, name);
    }

    private static GeneralName address(String address) {
        return new GeneralName(GeneralName.iPAddress, address);
    }

    @Test
    void acceptsOnlyCallersSignedByTheCa() throws Exception {
        TlsConfig mine = mutual(ca.issue("m1"));
        URI first = member(11, mine, mine);

        assertAccepted(12, first, mutual(ca.issue("m2")));
        assertRejected(13, first, mutual(new TestCa(directory, "others").issue("m2")));
        assertRejected(14, first, new TlsSettings(null).config());
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "Ed25519"})
    void supportsOtherKeyTypes(String algorithm) throws Exception {
        TestCa intermediate = ca.intermediate("intermediate", algorithm);
        TlsConfig mine = mutual(intermediate.issue("m1"));
        URI first = member(11, mine, mine);

        assertAccepted(12, first, mutual(intermediate.issue("m2")));
        assertRejected(13, first, mutual(new TestCa(directory, "others", algorithm).issue("m2")));
    }

    @Test
    void trustsOnlyServersSignedByTheCa() throws Exception {
        TestCa other = new TestCa(directory, "others");
        TlsConfig listening = mutual(other.issue("m1"));
        // The member trusts one CA, but presents a certificate from the other.
        URI first = member(11, listening, listening);
        TlsSettings trustsOtherCa = new TlsSettings(ca.issue("m2"));
        trustsOtherCa.trusted = other.certificate();

        assertAccepted(12, first, trustsOtherCa.config());
        assertRejected(13, first, mutual(ca.issue("m3")));
    }

    @Test
    void bothSidesLogTheRemedyIfTheCallerHasNoCa() throws Exception {
        Queue<String> logged = new ConcurrentLinkedQueue<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                logged.add(event.getFormattedMessage());
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.metastore.server.internal.net");
        logger.addAppender(appender);
        try {
            TlsConfig mine = mutual(ca.issue("m1"));
            TlsSettings withoutFiles = new TlsSettings(null);
            withoutFiles.trusted = null;
            PeerNetwork caller = caller(12, member(11, mine, mine), withoutFiles.config());

            for (String who : List.of("this member", "that peer")) {
                String remedy = "restart " + who + " with --peer-trusted-ca-file";
                Eventually.await(
                        BOUND,
                        () -> remedy + " in " + logged,
                        () -> !reaches(caller, 11) && logged.stream().anyMatch(line -> line.contains(remedy)));
            }
        } finally {
            logger.detachAppender(appender);
        }
    }

    @Test
    void otherFailuresGetNoRemedyAboutTheCa() {
        for (String cause : List.of("Connection refused", "Received fatal alert: certificate_expired")) {
            assertThat(TrustRemedy.forOutbound(cause)).isEqualTo(cause);
            assertThat(TrustRemedy.forInbound(cause)).isEqualTo(cause);
        }
    }

    @Test
    void certificateForAnotherHostIsRejected() throws Exception {
        TlsConfig byName = mutual(ca.issueFor("m1", host("localhost")));
        URI address = member(11, byName, byName);
        URI name = URI.create("https://localhost:" + address.getPort());

        assertAccepted(12, name, mutual(ca.issue("m2")));
        assertRejected(13, address, mutual(ca.issue("m3")));
    }

    private TlsConfig allowingMembersByUri(Issued shown) {
        TlsSettings settings = new TlsSettings(shown);
        settings.uris = List.of(MEMBER);
        return settings.config();
    }

    @Test
    void acceptsOnlyCallersWithAnAllowedUriFromTheCa() throws Exception {
        TlsConfig mine = allowingMembersByUri(ca.issueWorkload(MEMBER));
        URI first = member(11, mine, mine);

        assertAccepted(12, first, allowingMembersByUri(ca.issueWorkload(MEMBER)));
        assertRejected(13, first, allowingMembersByUri(ca.issueWorkload(MEMBER + "/other")));
        assertRejected(14, first, allowingMembersByUri(new TestCa(directory, "others").issueWorkload(MEMBER)));
    }

    @Test
    void allowedUriReplacesTheHostOfAServerThatNamesNone() throws Exception {
        TlsConfig mine = mutual(ca.issueWorkload(MEMBER));
        URI first = member(11, mine, mine);
        TlsSettings allowsAnother = new TlsSettings(ca.issue("m3"));
        allowsAnother.uris = List.of(MEMBER + "/other");

        assertAccepted(12, first, allowingMembersByUri(ca.issue("m2")));
        assertRejected(13, first, allowsAnother.config());
        assertRejected(14, first, mutual(ca.issue("m4")));
    }

    @Test
    void allowedUriExcusesNeitherAWrongHostNorAnotherCa() throws Exception {
        TlsConfig byName = mutual(ca.issueFor("m1", host("localhost"), TestCa.uri(MEMBER)));
        URI address = member(11, byName, byName);
        TlsSettings trustsAnotherCa = new TlsSettings(ca.issue("m4"));
        trustsAnotherCa.trusted = new TestCa(directory, "others").certificate();
        trustsAnotherCa.uris = List.of(MEMBER);
        URI name = URI.create("https://localhost:" + address.getPort());

        assertAccepted(12, name, allowingMembersByUri(ca.issue("m2")));
        assertRejected(13, address, allowingMembersByUri(ca.issue("m3")));
        assertRejected(14, name, trustsAnotherCa.config());
    }

    @Test
    void rejectsCertificateThatDoesNotMatchCallerAddress() throws Exception {
        TlsConfig mine = mutual(ca.issue("m1"));
        URI first = member(11, mine, mine);

        assertAccepted(12, first, mutual(ca.issueFor("m2", address("127.0.0.1"))));
        assertAccepted(13, first, mutual(ca.issueFor("m3", address("127.0.0.9"), host("localhost"))));
        assertAccepted(14, first, mutual(ca.issueFor("m4")));
        assertRejected(15, first, mutual(ca.issueFor("m5", address("127.0.0.9"))));
        assertRejected(16, first, mutual(ca.issueFor("m6", host("elsewhere.invalid"))));
    }

    @Test
    void callerAddressCheckCanBeSkipped() throws Exception {
        TlsSettings skipping = new TlsSettings(ca.issue("m1"));
        skipping.verifiesAddresses = false;
        URI first = member(11, skipping.config(), skipping.config());

        assertAccepted(12, first, mutual(ca.issueFor("m2", address("127.0.0.9"))));
        assertAccepted(13, first, mutual(ca.issueFor("m3", host("elsewhere.invalid"))));
    }

    @Test
    void aCommonNameThatIsNotAllowedIsRefused() throws Exception {
        TlsSettings listening = new TlsSettings(ca.issue("m1"));
        listening.commonNames = List.of("m1", "m2");
        URI first = member(11, listening.config(), listening.config());

        assertAccepted(12, first, mutual(ca.issue("m2")));
        assertRejected(13, first, mutual(ca.issue("stranger")));
    }

    @Test
    void aHostNameThatIsNotAllowedIsRefused() throws Exception {
        TlsSettings listening = new TlsSettings(ca.issue("m1"));
        listening.hosts = List.of("m2.example");
        URI first = member(11, listening.config(), listening.config());

        assertAccepted(12, first, mutual(ca.issueFor("m", host("m2.example"), address("127.0.0.1"))));
        assertRejected(13, first, mutual(ca.issueFor("m", host("m3.example"), address("127.0.0.1"))));
    }

    @Test
    void memberDialsWithItsClientCertificateIfItHasOne() throws Exception {
        TlsConfig mine = mutual(ca.issue("m1"));
        URI first = member(11, mine, mine);
        Issued foreign = new TestCa(directory, "others").issue("m2");
        TlsSettings calling = new TlsSettings(foreign);
        calling.called = ca.issue("m2");

        assertAccepted(12, first, calling.config());
        assertRejected(13, first, mutual(foreign));
    }

    @Test
    void aRevokedCertificateIsRefused() throws Exception {
        Issued revoked = ca.issue("m2");
        TlsSettings listening = new TlsSettings(ca.issue("m1"));
        listening.revoked = directory.resolve("revoked.crl");
        ca.revoke(listening.revoked, revoked);
        URI first = member(11, listening.config(), listening.config());

        assertRejected(12, first, mutual(revoked));
        assertAccepted(13, first, mutual(ca.issue("m3")));
    }

    /** The leader dials its followers, so this direction carries the data. */
    @ParameterizedTest
    @ValueSource(strings = {"true", "false"})
    void callerLeavesAPeerWhoseCertificateIsRevoked(String boringSsl) throws Exception {
        System.setProperty("metastore.tls.boringssl", boringSsl);
        try {
            checkCallerLeavesARevokedPeer();
        } finally {
            System.clearProperty("metastore.tls.boringssl");
        }
    }

    private void checkCallerLeavesARevokedPeer() throws Exception {
        Issued stolen = ca.issue("m1");
        URI first = member(11, mutual(stolen), mutual(stolen));
        TlsSettings calling = new TlsSettings(ca.issue("m2"));
        calling.revoked = directory.resolve("revoked.crl");
        ca.revoke(calling.revoked);
        assertAccepted(12, first, calling.config());

        ca.revoke(calling.revoked, stolen);

        Eventually.await(
                BOUND, () -> "the connection closes", () -> networks.get(1).connectedFor(11) == null);
        assertRejected(13, first, calling.config());
        // The caller dials again at once, and must not get in by resuming its TLS session.
        for (int check = 0; check < 20; check++) {
            assertThat(networks.get(1).connectedFor(11)).isNull();
            Thread.sleep(50);
        }
    }

    @Test
    void callerRefusesAPeerWhoseIntermediateCaIsRevoked() throws Exception {
        Issued below = ca.intermediate("below", "EC").issue("m1");
        URI first = member(11, mutual(below), mutual(below));
        TlsSettings calling = new TlsSettings(ca.issue("m2"));
        calling.revoked = directory.resolve("revoked.crl");
        ca.revoke(calling.revoked);
        assertAccepted(12, first, calling.config());

        // Every intermediate CA of the tests has the serial number 1.
        assertThat(below.serial()).isNotEqualTo(BigInteger.ONE);
        ca.revoke(calling.revoked, new Issued(below.certificate(), below.key(), BigInteger.ONE));

        assertRejected(13, first, calling.config());
    }

    @Test
    void plainTextAndTlsDoNotMix() throws Exception {
        TlsConfig mine = mutual(ca.issue("m1"));
        URI secured = member(11, mine, mine);
        assertAccepted(12, secured, mine);
        assertRejected(13, URI.create("http://127.0.0.1:" + secured.getPort()), mine);
        networks.forEach(PeerNetwork::close);
        URI plain = member(11, null, mine);
        assertAccepted(14, plain, mine);
        assertRejected(15, URI.create("https://127.0.0.1:" + plain.getPort()), mine);
    }

    @Test
    void renewedCertificateIsUsedWithoutARestart() throws Exception {
        Issued mine = ca.issue("m1");
        URI first = member(11, mutual(mine), mutual(mine));
        Issued foreign = new TestCa(directory, "others").issue("m2");
        Path certificate = directory.resolve("used.pem");
        Path key = directory.resolve("used.key");
        Files.copy(foreign.certificate(), certificate);
        Files.copy(foreign.key(), key);
        assertRejected(12, first, mutual(new Issued(certificate, key, foreign.serial())));

        Issued renewed = ca.issue("m2");
        Files.copy(renewed.certificate(), certificate, StandardCopyOption.REPLACE_EXISTING);
        Files.copy(renewed.key(), key, StandardCopyOption.REPLACE_EXISTING);

        Eventually.await(BOUND, () -> "a connection", () -> reaches(networks.get(1), 11));
    }

    @Test
    void membersCanUseSelfSignedCertificates() throws Exception {
        TlsConfig mine = selfSigned("fixtures");
        URI first = member(11, mine, mine);

        assertAccepted(12, first, selfSigned("others"));
        // A member with a trusted CA rejects self-signed certificates.
        assertRejected(13, first, mutual(ca.issue("m3")));
    }
}
