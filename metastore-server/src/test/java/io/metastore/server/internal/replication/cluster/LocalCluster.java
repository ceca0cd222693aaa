package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.server.MemberControl;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Members;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Members of one cluster in this JVM, which talk to each other over loopback. */
public final class LocalCluster implements Members {

    public static final Duration BOUND = Duration.ofSeconds(30);

    /** The password that a standby sends to its source. */
    public static final String ROOT_PASSWORD = "root-secret";

    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

    /** One member and a channel to it. */
    public record LocalMember(String name, String peerUrl, MetaStoreServer server, ManagedChannel channel) {

        public TestClient client() {
            return TestClient.of(channel).within(10);
        }

        public StatusResponse status() {
            return client().status();
        }

        public long id() {
            return status().getHeader().getMemberId();
        }

        public boolean leads() {
            return client().leads();
        }

        public void put(String key) {
            client().put(key);
        }

        /** Checks for the key with a linearizable read. */
        public boolean has(String key) {
            return has(key, false);
        }

        /** Checks for the key with a serializable read of this member's local state. */
        public boolean hasLocally(String key) {
            return has(key, true);
        }

        private boolean has(String key, boolean serializable) {
            return client().kv().range(Requests.get(key, serializable)).getCount() == 1;
        }

        /** Returns a stub for the Cluster service. */
        public ClusterGrpc.ClusterBlockingStub cluster() {
            return ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
        }

        /** Returns the status and body of the HTTP response. */
        public String get(String path) {
            return LocalCluster.get(server.clientEndpoints().get(0), path);
        }

        public void stop() {
            channel.shutdownNow();
            server.close();
        }
    }

    /** Changes to these flags take effect at the next start. */
    public final Map<Flag, String> flags = new EnumMap<>(
            Map.of(Flag.UNSAFE_NO_FSYNC, "true", Flag.HEARTBEAT_INTERVAL, "50", Flag.ELECTION_TIMEOUT, "500"));

    private final Path directory;
    private final UnaryOperator<String> listening;
    private final Map<String, String> peerUrls = new LinkedHashMap<>();
    /** The members of {@link #addMember}, which keep their client URLs. */
    private final Map<String, String> clientUrls = new LinkedHashMap<>();

    /** Fatal errors of members. Any entry left at the end fails the test. */
    public final Queue<String> failures = new ConcurrentLinkedQueue<>();

    private final Map<String, LocalMember> running = Collections.synchronizedMap(new LinkedHashMap<>());

    public LocalCluster(Path directory, int size, Map<Flag, String> options) throws Exception {
        this(directory, size, options, UnaryOperator.identity());
    }

    /** @param listening maps a member's advertised peer URL to the URL that it listens on */
    public LocalCluster(Path directory, int size, Map<Flag, String> options, UnaryOperator<String> listening)
            throws Exception {
        this(directory, listening);
        flags.putAll(options);
        for (int i = 1; i <= size; i++) {
            newPeerUrl("m" + i);
        }
        startTogether(peerUrls.keySet(), "new", Map.of());
    }

    private LocalCluster(Path directory, UnaryOperator<String> listening) {
        this.directory = directory;
        this.listening = listening;
    }

    /** Returns a cluster that has yet to {@link #start}, with members from {@link #addMember}. */
    public static LocalCluster stopped(Path directory, int size) {
        LocalCluster cluster = new LocalCluster(directory, UnaryOperator.identity());
        cluster.flags.put(Flag.BCRYPT_COST, "4");
        IntStream.range(0, size).forEach(_ -> cluster.addMember());
        return cluster;
    }

    /** Prepares a member that uses RocksDB, unless it is the second. Returns its peer URL. */
    public String addMember() {
        String name = nameOf(peerUrls.size());
        clientUrls.put(name, "http://127.0.0.1:" + FreePorts.next());
        // At localhost, a single member does not listen for former peers before it founds its cluster.
        usePeerUrl(name, "http://localhost:" + FreePorts.next());
        return peerUrls.get(name);
    }

    /** Makes this cluster a standby from its next start. */
    public LocalCluster following(Members source) throws IOException {
        Path password = Files.writeString(Files.createDirectories(directory).resolve("password"), ROOT_PASSWORD + "\n");
        flags.put(Flag.STANDBY_OF, String.join(",", source.urls()));
        flags.put(Flag.STANDBY_USER, "root");
        flags.put(Flag.STANDBY_PASSWORD_FILE, password.toString());
        flags.put(Flag.STANDBY_VERIFY_INTERVAL, "200ms");
        return this;
    }

    private static String nameOf(int member) {
        return "m" + (member + 1);
    }

    public Path dataDir(int member) {
        return directory.resolve(nameOf(member));
    }

    public MetaStoreServer server(int member) {
        return running.get(nameOf(member)).server();
    }

    @Override
    public List<String> urls() {
        return List.copyOf(clientUrls.values());
    }

    @Override
    public void start() {
        start(IntStream.range(0, peerUrls.size()));
    }

    public void start(IntStream members) {
        startTogether(
                members.mapToObj(LocalCluster::nameOf)
                        .filter(name -> !running.containsKey(name))
                        .toList(),
                "new",
                Map.of());
    }

    /** Restarts members concurrently, because none becomes ready without a quorum. */
    public void restart(Collection<String> names) throws Exception {
        startTogether(names, "existing", Map.of());
    }

    private void startTogether(Collection<String> names, String state, Map<Flag, String> own) {
        Map<String, MetaStoreServer> servers = new LinkedHashMap<>();
        names.forEach(name -> servers.put(name, build(name, state, own)));
        try {
            CompletableFuture.allOf(servers.values().stream()
                            .map(MetaStoreServer::startAsync)
                            .toArray(CompletableFuture[]::new))
                    .orTimeout(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } catch (CompletionException failure) {
            servers.values().forEach(MetaStoreServer::close);
            throw new AssertionError("cannot start " + names + ": " + failure.getCause(), failure.getCause());
        }
        servers.forEach((name, server) ->
                running.put(name, new LocalMember(name, peerUrls.get(name), server, server.channel())));
    }

    /** Leaves a removed member out of {@code --initial-cluster}. */
    public void forget(String name) {
        peerUrls.remove(name);
    }

    /** Allocates a peer URL for a member that is about to be added. */
    public String newPeerUrl(String name) {
        String url = "http://127.0.0.1:" + FreePorts.next();
        peerUrls.put(name, url);
        return url;
    }

    /** Names the peer URL that a member's existing directory has. */
    public void usePeerUrl(String name, String url) {
        peerUrls.put(name, url);
    }

    public LocalMember join(String name) {
        return join(name, Map.of());
    }

    public LocalMember join(String name, Map<Flag, String> own) {
        startTogether(List.of(name), "existing", own);
        return running.get(name);
    }

    private String initialCluster() {
        return peerUrls.keySet().stream()
                .map(name -> name + "=" + peerUrls.get(name))
                .collect(Collectors.joining(","));
    }

    private MetaStoreServer build(String name, String state, Map<Flag, String> own) {
        MetaStoreServer.Builder builder = MetaStoreServer.builder()
                .name(name)
                .dataDir(directory.resolve(name))
                .onFatal((what, cause) -> failures.add(name + ": " + what + ": " + cause))
                .engine(StorageEngine.MEMORY)
                .option(Flag.LISTEN_PEER_URLS, listening.apply(peerUrls.get(name)))
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, peerUrls.get(name))
                .option(Flag.INITIAL_CLUSTER, initialCluster())
                .option(Flag.INITIAL_CLUSTER_STATE, state);
        if (clientUrls.containsKey(name)) {
            builder.engine(name.equals(nameOf(1)) ? StorageEngine.MEMORY : StorageEngine.ROCKSDB)
                    .option(Flag.LISTEN_CLIENT_URLS, clientUrls.get(name))
                    .option(Flag.ADVERTISE_CLIENT_URLS, clientUrls.get(name));
        }
        flags.forEach(builder::option);
        own.forEach(builder::option);
        return builder.build();
    }

    /** Stops all members, and replaces their data with the snapshot. */
    public void restore(Path snapshot, String... options) {
        close();
        peerUrls.forEach((name, url) -> {
            FileTrees.delete(directory.resolve(name));
            List<String> line = new ArrayList<>(List.of(
                    "restore",
                    snapshot.toString(),
                    "--data-dir=" + directory.resolve(name),
                    "--name=" + name,
                    "--initial-cluster=" + initialCluster(),
                    "--initial-advertise-peer-urls=" + url));
            line.addAll(List.of(options));
            assertThat(SnapshotCommand.run(line, System.out, System.out)).isZero();
        });
    }

    /** Waits for a leader without a request, which auth could refuse, and returns its index. */
    public int leader() throws Exception {
        return Eventually.answer(
                START_TIMEOUT,
                () -> IntStream.range(0, peerUrls.size())
                        .filter(member -> running.containsKey(nameOf(member)))
                        .filter(member -> {
                            MemberControl control = new MemberControl(server(member));
                            return control.leaderId() == control.memberId();
                        })
                        .findAny()
                        .orElseThrow());
    }

    public Collection<LocalMember> members() {
        return running.values();
    }

    public LocalMember awaitLeader() throws Exception {
        return Eventually.answer(
                BOUND,
                () -> members().stream().filter(LocalMember::leads).findFirst().orElseThrow());
    }

    public LocalMember awaitFollower() throws Exception {
        LocalMember leader = awaitLeader();
        return members().stream().filter(member -> member != leader).findFirst().orElseThrow();
    }

    public void stop(LocalMember member) {
        running.remove(member.name());
        member.stop();
    }

    @Override
    public void kill(int member) {
        LocalMember killed = running.remove(nameOf(member));
        killed.channel().shutdownNow();
        new MemberControl(killed.server()).kill();
    }

    /** Stops all members. They can be started again. */
    public void stopAll() {
        running.values().forEach(LocalMember::stop);
        running.clear();
    }

    /** Like {@link #stopAll}, but fails if a member had a fatal error. */
    @Override
    public void close() {
        stopAll();
        assertThat(failures).isEmpty();
    }

    /** Returns the status and body of the HTTP response. */
    public static String get(String address, String path) {
        URI uri = URI.create("http://" + address + path);
        HttpResponse<String> response = HttpClient.newHttpClient()
                .sendAsync(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
        return response.statusCode() + " " + response.body();
    }
}
