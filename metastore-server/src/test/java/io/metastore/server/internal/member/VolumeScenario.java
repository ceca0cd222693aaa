package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.MemberControl;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.server.internal.net.tls.PeerClientTls;
import io.metastore.server.internal.net.tls.SecretTls;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.FreePorts;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members in the test JVM whose volumes and flags a test changes. They use the memory engine, which after a restart does
 * not even know which peers have served.
 */
abstract class VolumeScenario {
    static final Map<Flag, String> FORCE = Map.of(Flag.FORCE_NEW_CLUSTER, "true");

    static final PeerSecrets SECRET = PeerSecrets.parse("s3".repeat(16));

    @TempDir
    Path directory;

    final Node a = new Node("a");
    final Node b = new Node("b");
    final Node c = new Node("c");
    private final List<MetaStoreServer> servers = new ArrayList<>();
    private final List<LocalMember> clients = new ArrayList<>();
    List<Node> initial = List.of(a, b, c);

    /** The peer secret of the next starts and polls, or null. A start with {@code auto} sets one. */
    PeerSecrets secret;

    final class Node {
        final String name;
        /** The name of its data directory. */
        String volume;

        String peerUrl = "http://127.0.0.1:" + FreePorts.next();
        final String metrics = "127.0.0.1:" + FreePorts.next();
        MetaStoreServer server;
        CompletableFuture<MetaStoreServer> started;

        Node(String name) {
            this.name = name;
            this.volume = name;
        }

        /** A server with the same name and a copy of this stopped member's directory, at other addresses. */
        Node copy() throws IOException {
            Node copy = new Node(name);
            copy.volume =
                    "copy of " + volume + " at " + URI.create(copy.peerUrl).getPort();
            FileTrees.copy(dataDir(), copy.dataDir());
            return copy;
        }

        /** Waits until it has polled the initial members, and waits to found a cluster. */
        void awaitFounding() {
            Eventually.await(LocalCluster.BOUND, () -> volume + " waits", () -> {
                var response = poll(MembersRequest.getDefaultInstance());
                return response.getClusterId() == 0 && response.getNoData();
            });
        }

        /** Waits until it responds to polls without running as a member. */
        void awaitPlacement() {
            Eventually.await(
                    LocalCluster.BOUND,
                    () -> volume + " waits",
                    () -> poll(MembersRequest.getDefaultInstance()).getStartingProcess() != 0);
        }

        List<io.metastore.api.rpc.Member> members() throws Exception {
            return voter().cluster()
                    .memberList(
                            MemberListRequest.newBuilder().setLinearizable(true).build())
                    .getMembersList();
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
            if (secret == null && state.equals("auto")) {
                secret = SECRET;
            }
            if (secret != null) {
                new MemberControl(server).setPeerSecrets(secret);
            }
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
            return directory.resolve(volume);
        }

        String file(String path) throws IOException {
            return Files.readString(dataDir().resolve("member").resolve(path));
        }

        void assertRefused(String reason) {
            assertThatThrownBy(() -> started.get(60, TimeUnit.SECONDS)).hasMessageContaining(reason);
        }

        boolean isMarked(String file) {
            return Files.exists(dataDir().resolve("member").resolve(file));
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
            MembersResponse response = poll(request);
            assertThat(response.getJoinedId()).isZero();
            return response.getJoinRefusal();
        }

        MembersResponse poll(MembersRequest request) throws Exception {
            return Eventually.answer(
                    LocalCluster.BOUND,
                    () -> PeerDiscovery.askAll(
                                    new PeerDialer(
                                            PeerClientTls.load(TlsConfig.NONE),
                                            secret == null ? null : SecretTls.of(secret)),
                                    List.of(URI.create(peerUrl)),
                                    request,
                                    LocalCluster.BOUND,
                                    failure -> {})
                            .values()
                            .iterator()
                            .next());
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

    void startAll(String state) throws Exception {
        initial.forEach(node -> node.launch(state));
        for (Node node : initial) {
            node.put("old");
        }
    }

    Path saveSnapshot() {
        Path snapshot = directory.resolve("snapshot.db");
        run(
                "save",
                snapshot.toString(),
                "--endpoints=" + a.server.clientEndpoints().get(0));
        return snapshot;
    }

    void restore(Path snapshot, Node node) {
        restore(snapshot, node, "etcd-cluster");
    }

    void restore(Path snapshot, Node node, String token) {
        run(
                "restore",
                snapshot.toString(),
                "--initial-cluster-token=" + token,
                "--name=" + node.name,
                "--data-dir=" + node.dataDir(),
                "--initial-cluster=" + initialCluster(),
                "--initial-advertise-peer-urls=" + node.peerUrl);
    }

    private static void run(String... arguments) {
        assertThat(SnapshotCommand.run(List.of(arguments), Map.of(), System.out, System.err))
                .isZero();
    }
}
