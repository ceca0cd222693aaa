package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.peer.MembersRequest;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members that start with a wrong peer secret, or without one. */
@Tag("long")
@Timeout(120)
class SecretMistakesTest extends VolumeScenario {
    private static final PeerSecrets WRONG = PeerSecrets.parse("w".repeat(32));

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

    @Test
    void restoredClusterRequiresTheSecretFromItsFirstStartAndAtHttpsUrls() throws Exception {
        initial = List.of(a);
        startAll("new");
        Path snapshot = saveSnapshot();
        a.wipe();
        initial = List.of(a, b, c);
        initial.forEach(node -> node.peerUrl = node.peerUrl.replace("http:", "https:"));
        Path file = Files.writeString(directory.resolve("secret"), "s".repeat(32));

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
