package io.metastore.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.server.MemberControl;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.backup.SnapshotCommand;
import io.metastore.server.cluster.LocalCluster.LocalMember;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.data.DataDirectory;
import io.metastore.server.data.Identity;
import io.metastore.server.peer.PeerDialer;
import io.metastore.server.peer.PeerDiscovery;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.FreePorts;
import io.metastore.server.tls.PeerClientTls;
import io.metastore.server.tls.TlsConfig;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Members that start without their data, with and without {@code --initial-cluster-state=auto}. They use the memory
 * engine, which after a restart does not even know which peers have served.
 */
@Tag("member")
@Timeout(180)
class LostVolumesTest {
    @TempDir
    Path directory;

    private final Node a = new Node("a");
    private final Node b = new Node("b");
    private final Node c = new Node("c");
    private final List<MetaStoreServer> servers = new ArrayList<>();
    private final List<LocalMember> clients = new ArrayList<>();
    private List<Node> initial = List.of(a, b, c);

    private final class Node {
        final String name;
        final String peerUrl = "http://127.0.0.1:" + FreePorts.next();
        final String metrics = "127.0.0.1:" + FreePorts.next();
        MetaStoreServer server;
        CompletableFuture<MetaStoreServer> started;

        Node(String name) {
            this.name = name;
        }

        Node launch(String state) {
            return launch(state, Map.of());
        }

        Node launch(String state, Map<Flag, String> flags) {
            MetaStoreServer.Builder builder = MetaStoreServer.builder()
                    .name(name)
                    .dataDir(dataDir())
                    .engine(StorageEngine.MEMORY)
                    .option(Flag.UNSAFE_NO_FSYNC, "true")
                    .option(Flag.BCRYPT_COST, "4")
                    .option(Flag.HEARTBEAT_INTERVAL, "50")
                    .option(Flag.ELECTION_TIMEOUT, "500")
                    .option(Flag.STRICT_RECONFIG_CHECK, "false") // it would wait 5 s for healthy connections
                    .option(Flag.LISTEN_METRICS_URLS, "http://" + metrics)
                    .option(Flag.LISTEN_PEER_URLS, peerUrl)
                    .option(Flag.INITIAL_ADVERTISE_PEER_URLS, peerUrl)
                    .option(Flag.INITIAL_CLUSTER, initialCluster())
                    .option(Flag.INITIAL_CLUSTER_STATE, state);
            flags.forEach(builder::option);
            server = builder.build();
            servers.add(server);
            started = server.startAsync();
            return this;
        }

        LocalMember voter() throws Exception {
            started.get(60, TimeUnit.SECONDS);
            Eventually.await(LocalCluster.BOUND, () -> name + " votes", new MemberControl(server)::isVoter);
            clients.add(new LocalMember(name, peerUrl, server, server.channel()));
            return clients.get(clients.size() - 1);
        }

        void put(String key) throws Exception {
            LocalMember member = voter();
            Eventually.answer(LocalCluster.BOUND, () -> {
                member.put(key);
                return true;
            });
        }

        boolean has(String key) throws Exception {
            LocalMember member = voter();
            return Eventually.answer(LocalCluster.BOUND, () -> member.has(key));
        }

        void kill() {
            new MemberControl(server).kill();
        }

        Node wipe() {
            kill();
            FileTrees.delete(dataDir());
            return this;
        }

        Path dataDir() {
            return directory.resolve(name);
        }

        String file(String path) throws IOException {
            return Files.readString(dataDir().resolve("member").resolve(path));
        }

        void assertOtherHistory() {
            assertThatThrownBy(() -> started.get(60, TimeUnit.SECONDS))
                    .hasMessageContaining("history mismatch")
                    .hasMessageContaining("--force-new-cluster");
        }

        /** The reason why this member does not add the other. */
        String refusalOf(String otherName, String otherUrl) throws Exception {
            Member joiner = new Member(0, otherName, List.of(otherUrl), List.of(), true);
            MembersRequest request =
                    MembersRequest.newBuilder().setJoin(joiner.toProto()).build();
            URI url = URI.create(peerUrl);
            MembersResponse response = Eventually.answer(LocalCluster.BOUND, () -> PeerDiscovery.askAll(
                            new PeerDialer(PeerClientTls.load(TlsConfig.NONE)),
                            List.of(url),
                            request,
                            LocalCluster.BOUND,
                            failure -> {})
                    .values()
                    .iterator()
                    .next());
            assertThat(response.getJoinedId()).isZero();
            return response.getJoinRefusal();
        }
    }

    private String initialCluster() {
        return initial.stream().map(node -> node.name + "=" + node.peerUrl).collect(Collectors.joining(","));
    }

    @AfterEach
    void stop() {
        clients.forEach(client -> client.channel().shutdownNow());
        servers.forEach(server -> new MemberControl(server).kill());
    }

    private void startAll(String state) throws Exception {
        initial.forEach(node -> node.launch(state));
        for (Node node : initial) {
            node.put("old");
        }
    }

    @Test
    void lastCopyRefusesTheClusterThatTwoEmptyMembersFormedAndCanTakeThemBack() throws Exception {
        startAll("new");
        assertThat(a.file("history")).startsWith("committed").isEqualTo(c.file("history"));
        initial.forEach(Node::kill);
        String history = c.file("history");
        Stream.of(a, b).forEach(node -> node.wipe().launch("new"));
        a.put("new");
        b.put("new");

        c.launch("new").assertOtherHistory();
        assertThat(c.file("history")).isEqualTo(history);
        assertThat(a.has("old")).isFalse();

        Stream.of(a, b).forEach(node -> node.wipe().launch("auto"));
        c.launch("auto", Map.of(Flag.FORCE_NEW_CLUSTER, "true"));
        for (Node node : initial) {
            assertThat(node.has("old")).isTrue();
            assertThat(node.has("new")).isFalse();
            assertThat(node.file("history")).isEqualTo(c.file("history")).isNotEqualTo(history);
        }
    }

    @Test
    void restoredMembersShareANewHistoryThatTheOriginalCannotEnter() throws Exception {
        startAll("new");
        Path snapshot = saveSnapshot();
        c.put("after the snapshot");
        initial.forEach(Node::kill);
        restore(snapshot, a.wipe());
        restore(snapshot, b.wipe());

        a.launch("new");
        b.launch("new");
        a.put("restored");
        c.launch("new").assertOtherHistory();

        restore(snapshot, c.wipe());
        assertThat(c.launch("new").has("restored")).isTrue();
        assertThat(c.has("after the snapshot")).isFalse();
        assertThat(c.file("history")).isEqualTo(a.file("history"));
    }

    /** Earlier releases mark a restored directory with different levels. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void restoreThatIsRepeatedOnOneMemberIsRefused(int level) throws Exception {
        startAll("new");
        Path snapshot = saveSnapshot();
        initial.forEach(node -> restore(snapshot, node.wipe()));
        startAll("new");
        // After a linearizable read, both know that c has served.
        assertThat(a.has("old")).isTrue();
        assertThat(b.has("old")).isTrue();

        restore(snapshot, c.wipe());
        try (DataDirectory data = DataDirectory.open(c.dataDir())) {
            Identity.read(data).write(data, level);
        }
        c.launch("new");

        assertThatThrownBy(() -> c.started.get(60, TimeUnit.SECONDS)).hasMessageContaining("its data is gone");
    }

    private Path saveSnapshot() {
        Path snapshot = directory.resolve("snapshot.db");
        run(
                "save",
                snapshot.toString(),
                "--endpoints=" + a.server.clientEndpoints().get(0));
        return snapshot;
    }

    private void restore(Path snapshot, Node node) {
        run(
                "restore",
                snapshot.toString(),
                "--name=" + node.name,
                "--data-dir=" + node.dataDir(),
                "--initial-cluster=" + initialCluster(),
                "--initial-advertise-peer-urls=" + node.peerUrl);
    }

    private static void run(String... arguments) {
        assertThat(SnapshotCommand.run(List.of(arguments), Map.of(), System.out, System.err))
                .isZero();
    }

    @Test
    void onlyInitialMemberRejoinsThroughMembersThatWereAddedLater() throws Exception {
        initial = List.of(a);
        b.launch("auto");
        Eventually.await(LocalCluster.BOUND, () -> "b is alive", () -> LocalCluster.get(b.metrics, "/livez")
                .startsWith("200"));
        assertThat(LocalCluster.get(b.metrics, "/readyz")).startsWith("503 waiting to found or join");
        c.launch("auto");
        a.launch("auto").put("old");
        b.voter();
        c.voter();
        // The first write follows the joint configuration, and the second the final one.
        a.put("joint");
        a.put("final");
        assertThat(leadersRefusalOf(b.name, b.peerUrl)).contains("is still running");
        assertThat(leadersRefusalOf(b.name, "http://127.0.0.1:1")).contains("but not both");
        long lost = a.voter().id();

        a.wipe().launch("auto");
        assertThat(a.has("old")).isTrue();
        assertThat(a.voter().id()).isNotEqualTo(lost);
    }

    private String leadersRefusalOf(String name, String peerUrl) throws Exception {
        return Eventually.answer(LocalCluster.BOUND, () -> {
            for (Node node : List.of(a, b, c)) {
                String refusal = node.refusalOf(name, peerUrl);
                if (!refusal.startsWith("the leader ")) {
                    return refusal;
                }
            }
            throw new AssertionError("no leader");
        });
    }

    @Test
    void clusterThatHasNotOptedInTakesOnlyMembersThatAnOperatorAdded() throws Exception {
        initial = List.of(a);
        startAll("new");
        assertThat(a.refusalOf(b.name, b.peerUrl)).contains("must use --initial-cluster-state=auto too");

        b.launch("auto");
        var unused = a.voter()
                .cluster()
                .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(b.peerUrl).build());
        assertThat(b.has("old")).isTrue();
    }

    @Test
    void joiningWithoutACertificateIsRefusedOnceAuthIsEnabled() throws Exception {
        initial = List.of(a);
        startAll("new");
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(a.voter().channel());
        auth.userAdd(AuthUserAddRequest.newBuilder()
                .setName("root")
                .setPassword("secret")
                .build());
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        a.kill();

        a.launch("auto").voter();
        assertThat(a.refusalOf(b.name, b.peerUrl)).contains("needs a verified peer certificate");
    }
}
