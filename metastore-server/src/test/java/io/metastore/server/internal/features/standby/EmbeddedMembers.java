package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.MemberControl;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** MetaStore members in this JVM. The second one uses the in-memory engine. */
final class EmbeddedMembers implements Members {
    /** Changes to these flags take effect at the next start. */
    final Map<Flag, String> flags = new EnumMap<>(Map.of(
            Flag.UNSAFE_NO_FSYNC,
            "true",
            Flag.BCRYPT_COST,
            "4",
            Flag.HEARTBEAT_INTERVAL,
            "50",
            Flag.ELECTION_TIMEOUT,
            "500"));

    private final Path directory;
    private final List<String> clientUrls = new ArrayList<>();
    private final List<String> peerUrls = new ArrayList<>();
    private final Map<Integer, MetaStoreServer> running = new ConcurrentHashMap<>();
    private final Queue<Throwable> fatal = new ConcurrentLinkedQueue<>();

    EmbeddedMembers(Path directory, int size) {
        this.directory = directory;
        for (int i = 0; i < size; i++) {
            addMember();
        }
    }

    /** Returns the new member's peer URL. */
    String addMember() {
        clientUrls.add("http://127.0.0.1:" + FreePorts.next());
        // At localhost, a single member does not listen for former peers before it founds its cluster.
        peerUrls.add("http://localhost:" + FreePorts.next());
        return peerUrls.get(peerUrls.size() - 1);
    }

    EmbeddedMembers following(Members source) throws IOException {
        Path password =
                Files.writeString(Files.createDirectories(directory).resolve("password"), Client.PASSWORD + "\n");
        flags.putAll(Map.of(
                Flag.STANDBY_OF,
                String.join(",", source.urls()),
                Flag.STANDBY_USER,
                "root",
                Flag.STANDBY_PASSWORD_FILE,
                password.toString(),
                Flag.STANDBY_VERIFY_INTERVAL,
                "200ms"));
        return this;
    }

    Path dataDir(int member) {
        return directory.resolve("m" + member);
    }

    MetaStoreServer server(int member) {
        return running.get(member);
    }

    int leader() throws Exception {
        return Eventually.answer(
                Client.BOUND,
                () -> running.keySet().stream()
                        .filter(member -> {
                            MemberControl control = new MemberControl(server(member));
                            return control.leaderId() == control.memberId();
                        })
                        .findAny()
                        .orElseThrow());
    }

    @Override
    public List<String> urls() {
        return List.copyOf(clientUrls);
    }

    @Override
    public void kill(int member) {
        new MemberControl(running.remove(member)).kill();
    }

    @Override
    public void start() {
        start(IntStream.range(0, peerUrls.size()));
    }

    void start(IntStream members) {
        String cluster = initialCluster();
        CompletableFuture.allOf(members.filter(i -> !running.containsKey(i))
                        .mapToObj(i -> start(i, cluster))
                        .toArray(CompletableFuture[]::new))
                .orTimeout(Client.BOUND.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    private String initialCluster() {
        return IntStream.range(0, peerUrls.size())
                .mapToObj(i -> "m" + i + "=" + peerUrls.get(i))
                .collect(Collectors.joining(","));
    }

    /** Stops all members, and replaces their data with the snapshot. */
    void restore(Path snapshot, String... options) throws IOException {
        close();
        for (int i = 0; i < peerUrls.size(); i++) {
            FileTrees.delete(dataDir(i));
            List<String> line = new ArrayList<>(List.of(
                    "restore",
                    snapshot.toString(),
                    "--data-dir=" + dataDir(i),
                    "--name=m" + i,
                    "--initial-cluster=" + initialCluster(),
                    "--initial-advertise-peer-urls=" + peerUrls.get(i)));
            line.addAll(List.of(options));
            assertThat(SnapshotCommand.run(line, System.out, System.out)).isZero();
        }
    }

    private CompletableFuture<?> start(int member, String cluster) {
        MetaStoreServer.Builder builder = MetaStoreServer.builder()
                .name("m" + member)
                .dataDir(dataDir(member))
                .onFatal((what, cause) -> fatal.add(cause))
                .option(Flag.STORAGE_ENGINE, member == 1 ? "memory" : "rocksdb")
                .option(Flag.LISTEN_CLIENT_URLS, clientUrls.get(member))
                .option(Flag.ADVERTISE_CLIENT_URLS, clientUrls.get(member))
                .option(Flag.LISTEN_PEER_URLS, peerUrls.get(member))
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, peerUrls.get(member))
                .option(Flag.INITIAL_CLUSTER, cluster);
        flags.forEach(builder::option);
        running.put(member, builder.build());
        return server(member).startAsync();
    }

    /** Stops all members. They can be started again. */
    @Override
    public void close() {
        running.values().forEach(MetaStoreServer::close);
        running.clear();
        assertThat(fatal).isEmpty();
    }
}
