package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.metastore.api.peer.MembersRequest;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.member.peers.SecretKeeper;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Members that start with a wrong peer secret, or without one. */
@Tag("long")
@Timeout(120)
class SecretMistakesTest extends VolumeScenario {
    private static final PeerSecrets WRONG = PeerSecrets.parse("w3".repeat(16));

    @Test
    void autoWithoutASecretNamesTheFlagAndWritesNothing() {
        try (MetaStoreServer server = MetaStoreServer.builder()
                .dataDir(a.dataDir())
                .option(Flag.LISTEN_PEER_URLS, a.peerUrl)
                .option(Flag.INITIAL_CLUSTER_STATE, "auto")
                .build()) {
            assertThatThrownBy(server::start).hasMessageContaining("Add --peer-secret-file=");
        }
        assertThat(a.dataDir()).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void forceIsRefusedWhileAMemberWithTheSecretRuns(boolean hasSecret) throws Exception {
        secret = SECRET;
        initial = List.of(a, b);
        startAll("new");
        a.kill();

        secret = hasSecret ? WRONG : null;

        a.launch("new", FORCE).assertRefused("whose --peer-secret-file this server lacks");
    }

    @ParameterizedTest
    @ValueSource(strings = {"wrong", "missing", "only its own"})
    void firstMemberFoundsNoSecondClusterWhileItsPeerCalls(String itsSecret) throws Exception {
        secret = itsSecret.equals("only its own") ? null : SECRET;
        initial = List.of(a, b);
        startAll("new");
        a.wipe();

        secret = itsSecret.equals("missing") ? null : WRONG;
        initial = List.of(a);
        a.launch("new");

        // Founding would take two seconds.
        assertThatThrownBy(() -> a.started.get(4, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        assertThat(a.poll(MembersRequest.getDefaultInstance()).getNoData()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void httpsProbeOfThePeerPortDoesNotDelayFounding(boolean hasSecret) throws Exception {
        secret = hasSecret ? SECRET : null;
        initial = List.of(a, b);
        a.launch("new").awaitFounding();

        // A verifying client sends the same alert as a member with another secret.
        URI port = URI.create(a.peerUrl);
        try (SSLSocket probe = (SSLSocket) SSLSocketFactory.getDefault().createSocket(port.getHost(), port.getPort())) {
            assertThatThrownBy(probe::startHandshake).isInstanceOf(IOException.class);
        }

        // The member polls its peers eight times a second, and decides again after each poll.
        assertThatThrownBy(() -> a.started.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        assertThat(a.poll(MembersRequest.getDefaultInstance()).getNoData()).isTrue();
        assertThat(b.launch("new").has("old")).isFalse();
    }

    @Test
    void memberWarnsOfADroppedSecretAndRequiresItUntilItServesWithoutIt() throws Exception {
        secret = SECRET;
        initial = List.of(a, b);
        startAll("new");
        initial.forEach(Node::kill);
        secret = null;
        Logger logger = (Logger) LoggerFactory.getLogger(SecretKeeper.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            a.launch("new");
            Eventually.await(
                    LocalCluster.BOUND,
                    () -> "a runs Raft",
                    () -> a.poll(MembersRequest.getDefaultInstance()).getClusterId() != 0);
            assertThatThrownBy(() -> a.started.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list).singleElement().asString().startsWith("[WARN]").contains("--peer-secret-file");
        assertThat(a.isMarked("secret-required")).isTrue();
        assertThat(b.launch("new").has("old")).isTrue();
        assertThat(a.has("old")).isTrue();
        assertThat(initial).noneMatch(node -> node.isMarked("secret-required"));
    }

    @Test
    void restoredClusterRequiresTheSecretFromItsFirstStartAndAtHttpsUrls() throws Exception {
        initial = List.of(a);
        startAll("new");
        Path snapshot = saveSnapshot();
        a.wipe();
        initial = List.of(a, b, c);
        initial.forEach(node -> node.peerUrl = node.peerUrl.replace("http:", "https:"));
        Path file = Files.writeString(directory.resolve("secret"), "s3".repeat(16));

        for (Node node : List.of(a, b)) {
            restore(snapshot, node);
            node.launch("new", Map.of(Flag.PEER_SECRET_FILE, file.toString()));
        }

        assertThat(a.has("old")).isTrue();
        assertThat(a.isMarked("secret-required"))
                .as("although c has not connected")
                .isTrue();
    }
}
