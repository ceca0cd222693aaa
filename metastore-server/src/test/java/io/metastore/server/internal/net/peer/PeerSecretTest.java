package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.peer.PeerGrpc;
import io.metastore.server.config.Listener;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.net.tls.PeerClientTls;
import io.metastore.server.internal.net.tls.SecretTls;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs members with peer secrets on loopback ports. Each has a cluster key of its own. */
@Timeout(60)
class PeerSecretTest {
    private static final Duration BOUND = Duration.ofSeconds(20);
    private static final String OLD = "o1".repeat(16) + "\n";
    private static final String NEW = "n2".repeat(16) + "\n";

    private final List<Node> nodes = new ArrayList<>();

    @TempDir
    Path directory;

    private record Node(long id, URI url, Path file, PeerDialer dialer, PeerNetwork network) {
        void change(String secrets) throws IOException {
            Files.writeString(file, secrets);
            dialer.secret().reload();
        }

        /** Returns the reasons why the poll has failed. */
        List<String> poll(Node other) throws InterruptedException {
            List<String> failures = new ArrayList<>();
            var unused = PeerDiscovery.askAll(
                    dialer,
                    List.of(other.url),
                    MembersRequest.getDefaultInstance(),
                    BOUND,
                    failure -> failures.add(failure.message()));
            return failures;
        }
    }

    @AfterEach
    void close() {
        nodes.forEach(node -> node.network.close());
    }

    @Test
    void membersThatStillAllowPlaintextUseItOnlyWithoutASecret() throws Exception {
        Node first = start(OLD, false);
        Node second = start(OLD, false);
        Node without = start(null, false);

        link(first, second);
        link(first, without);

        assertThat(first.network.usesSecret(second.id)).isTrue();
        assertThat(second.network.usesSecret(first.id)).isTrue();
        assertThat(first.network.usesSecret(without.id)).isFalse();

        first.dialer.secret().setRequired(true);
        Eventually.await(BOUND, () -> "the end of plaintext", () -> without.network.connectedFor(first.id) == null);
    }

    @Test
    void missingOrWrongSecretIsRefusedWithItsCause() throws Exception {
        Node member = start(OLD, true);
        Node wrong = start(NEW, true);
        Node without = start(null, false);

        assertThat(wrong.poll(member)).singleElement().asString().contains("another peer secret");
        assertThat(without.poll(member)).singleElement().asString().contains("the same --peer-secret-file");
        assertThat(member.poll(without))
                .singleElement()
                .asString()
                .contains("has no peer secret", "If members lack the secret", "one at a time");
        ManagedChannel grpc = without.dialer.channelTo(member.url).build();
        try {
            assertThatThrownBy(() -> PeerGrpc.newBlockingStub(grpc).members(MembersRequest.getDefaultInstance()))
                    .hasMessageContaining("the same --peer-secret-file");
        } finally {
            grpc.shutdownNow();
        }
    }

    @Test
    void rotationClosesOnlyTheConnectionsOfAPeerWithoutTheNewSecret() throws Exception {
        Node first = start(OLD, true);
        Node second = start(OLD, true);
        Node left = start(OLD, true);
        link(first, second);
        link(first, left);
        long disconnects = first.network.traffic().get(second.id).disconnects();

        first.change(OLD + NEW);
        second.change("");
        assertThat(first.poll(second)).isEmpty();
        second.change(NEW + OLD);
        assertThat(second.poll(first)).isEmpty();
        first.change(NEW);
        second.change(NEW);

        Eventually.await(BOUND, () -> "the end of the old secret", () -> !first.network.isConnected(left.id));
        assertThat(first.network.usesSecret(second.id)).isTrue();
        assertThat(first.network.traffic().get(second.id).disconnects()).isEqualTo(disconnects);
    }

    @ParameterizedTest
    @ValueSource(strings = {"# %s%s", "#%s%s", "#%s%stoo short"})
    void secretThatIsCommentedOutAdmitsNobody(String format) throws Exception {
        Node member = start(OLD, true);
        Node leaked = start(OLD, true);
        link(member, leaked);

        member.change(format.formatted(OLD, NEW));

        Eventually.await(BOUND, () -> "the end of the old secret", () -> !member.network.isConnected(leaked.id));
        assertThat(leaked.poll(member)).isNotEmpty();
        member.change(OLD);
        assertThat(leaked.poll(member)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "# %s", "old: %s", "${PEER_SECRET}"})
    void fileWithoutAValidSecretKeepsThePreviousOne(String format) throws Exception {
        Node member = start(OLD, true);

        member.change(format.formatted(OLD));

        assertThat(start(OLD, true).poll(member)).isEmpty();
    }

    @Test
    void connectionBeginsWithTlsAlthoughPlaintextIsAllowed() throws Exception {
        try (ServerSocket sidecar = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            start(OLD, false).network.suggest(9, List.of(URI.create("http://127.0.0.1:" + sidecar.getLocalPort())));

            try (Socket connection = sidecar.accept()) {
                assertThat(connection.getInputStream().read())
                        .as("TLS record type")
                        .isEqualTo(22);
            }
        }
    }

    private static void link(Node one, Node other) throws Exception {
        one.network.suggest(other.id, List.of(other.url));
        other.network.suggest(one.id, List.of(one.url));
        Eventually.await(
                BOUND,
                () -> "both links",
                () -> one.network.connectedFor(other.id) != null && other.network.connectedFor(one.id) != null);
    }

    private Node start(@Nullable String secrets, boolean required) throws IOException {
        long id = nodes.size() + 1L;
        int port = FreePorts.next();
        URI url = URI.create("http://127.0.0.1:" + port);
        Path file = directory.resolve("secret" + id);
        SecretTls tls = secrets == null ? null : SecretTls.from(Files.writeString(file, secrets));
        if (tls != null) {
            tls.setRequired(required);
        }
        PeerDialer dialer = new PeerDialer(PeerClientTls.load(TlsConfig.NONE), tls);
        var listener = new Listener(new InetSocketAddress("127.0.0.1", port), true, false, Listener.Traffic.GRPC);
        var settings = new PeerNetwork.Settings(
                1,
                id,
                List.of(url),
                List.of(listener),
                null,
                dialer,
                new KeyExchange(ClusterKey.random(id), key -> {}),
                1 << 20,
                "test-",
                Duration.ofSeconds(10),
                reporter -> {});
        Node node = new Node(id, url, file, dialer, PeerNetwork.start(settings, new ClusterView() {
            @Override
            public boolean wasRemoved(long member) {
                return false;
            }

            @Override
            public MembersResponse members() {
                return MembersResponse.getDefaultInstance();
            }
        }));
        nodes.add(node);
        return node;
    }
}
