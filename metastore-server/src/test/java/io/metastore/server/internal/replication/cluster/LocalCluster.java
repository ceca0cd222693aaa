package io.metastore.server.internal.replication.cluster;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Members of one cluster in this JVM, which talk to each other over loopback. */
public final class LocalCluster implements AutoCloseable {

    public static final Duration BOUND = Duration.ofSeconds(30);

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

    private final Path directory;
    private final Map<Flag, String> options;
    private final UnaryOperator<String> listening;
    private final Map<String, String> peerUrls = new LinkedHashMap<>();
    /** Fatal errors of members. Any entry left at the end fails the test. */
    public final Queue<String> failures = new ConcurrentLinkedQueue<>();

    private final Map<String, LocalMember> running = Collections.synchronizedMap(new LinkedHashMap<>());

    public LocalCluster(Path directory, int size, Map<Flag, String> options) throws Exception {
        this(directory, size, options, UnaryOperator.identity());
    }

    /** @param listening maps a member's advertised peer URL to the URL that it listens on */
    public LocalCluster(Path directory, int size, Map<Flag, String> options, UnaryOperator<String> listening)
            throws Exception {
        this.directory = directory;
        this.options = options;
        this.listening = listening;
        for (int i = 1; i <= size; i++) {
            newPeerUrl("m" + i);
        }
        startTogether(peerUrls.keySet(), "new");
    }

    /** Restarts members concurrently, because none becomes ready without a quorum. */
    public void restart(Collection<String> names) throws Exception {
        startTogether(names, "existing");
    }

    private void startTogether(Collection<String> names, String state) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<LocalMember>> starting = new ArrayList<>();
            for (String name : names) {
                starting.add(threads.submit(() -> start(name, state, Map.of())));
            }
            for (Future<LocalMember> started : starting) {
                LocalMember member = started.get(60, TimeUnit.SECONDS);
                running.put(member.name(), member);
            }
        } finally {
            threads.shutdownNow();
        }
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
        LocalMember member = start(name, "existing", own);
        running.put(name, member);
        return member;
    }

    private LocalMember start(String name, String state, Map<Flag, String> own) {
        List<String> all = new ArrayList<>();
        peerUrls.forEach((member, url) -> all.add(member + "=" + url));
        MetaStoreServer.Builder builder = MetaStoreServer.builder()
                .name(name)
                .dataDir(directory.resolve(name))
                .onFatal((what, cause) -> failures.add(name + ": " + what + ": " + cause))
                .engine(StorageEngine.MEMORY)
                .option(Flag.UNSAFE_NO_FSYNC, "true")
                .option(Flag.HEARTBEAT_INTERVAL, "50")
                .option(Flag.ELECTION_TIMEOUT, "500")
                .option(Flag.LISTEN_PEER_URLS, listening.apply(peerUrls.get(name)))
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, peerUrls.get(name))
                .option(Flag.INITIAL_CLUSTER, String.join(",", all))
                .option(Flag.INITIAL_CLUSTER_STATE, state);
        options.forEach(builder::option);
        own.forEach(builder::option);
        try {
            MetaStoreServer server = builder.build().start();
            return new LocalMember(name, peerUrls.get(name), server, server.channel());
        } catch (Exception e) {
            throw new AssertionError("cannot start " + name, e);
        }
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
    public void close() {
        running.values().forEach(LocalMember::stop);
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
