package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.standby.PromoteRequest;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.api.standby.StandbyStatusRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.Ports;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import io.metastore.server.process.TcpProxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The client must know which server, and which cluster, is behind each address. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
@SuppressWarnings("try") // resources are held for their effect, or closed early
class PeerIdentityTest {
    private final BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();

    private static MetaStore start(String... flags) {
        return MetaStore.inMemory()
                .listen(Ports.freeUrl())
                .peerSecret("s3".repeat(16))
                .cluster("a", Map.of("a", Ports.freeUrl()))
                .flags(flags)
                .start();
    }

    private static URI urlOf(MetaStore store) {
        return store.clientEndpoints().get(0);
    }

    @Test
    void replacedClusterWithAHigherRevisionFailsWatchesAndReloadsCaches() throws Exception {
        try (MetaStore old = start();
                MetaStore other = start();
                TcpProxy relay = new TcpProxy(urlOf(old));
                RemoteClient client = MetaStore.connect(relay.endpoint());
                PrefixCache cache = PrefixCache.start(client, "")) {
            IntStream.range(0, 10).forEach(i -> other.client().put("new" + i, ""));
            client.commit(Txn.of(Op.put("old1", ""), Op.put("old2", "")));
            await(() -> cache.get("old2").isPresent());
            Watch watch = client.watchPrefix("", events::add);
            Scan scan = client.scan("old", 1);

            relay.redirect(urlOf(other));
            relay.disconnect();

            assertThatThrownBy(watch.whenClosed()::get).hasMessageContaining("was replaced");
            assertRejected(Reason.COMPACTED, () -> scan.forEach(entry -> {}));
            assertRejected(Reason.COMPACTED, () -> client.watchPrefix("old", scan.revision() + 1, events::add));
            await(() -> cache.entries().equals(other.client().scan("").stream().toList()));
            assertThat(events).isEmpty();
        }
    }

    @Test
    void emptiedStoreWithTheSameClusterIdFailsWatchesAndReloadsCaches() throws Exception {
        Map<String, URI> peers = Map.of("a", Ports.freeUrl());
        try (MetaStore old = MetaStore.inMemory()
                        .listen(Ports.freeUrl())
                        .peerSecret("s3".repeat(16))
                        .cluster("a", peers)
                        .start();
                TcpProxy relay = new TcpProxy(urlOf(old));
                RemoteClient client = MetaStore.connect(relay.endpoint());
                PrefixCache cache = PrefixCache.start(client, "")) {
            client.put("old", "");
            await(() -> cache.get("old").isPresent());
            Watch watch = client.watchPrefix("", events::add);
            old.close();

            try (MetaStore emptied = MetaStore.inMemory()
                    .listen(Ports.freeUrl())
                    .peerSecret("s3".repeat(16))
                    .cluster("a", peers)
                    .start()) {
                IntStream.range(0, 3).forEach(i -> emptied.client().put("new" + i, ""));
                relay.redirect(urlOf(emptied));
                relay.disconnect();

                assertThatThrownBy(watch.whenClosed()::get).hasMessageContaining("has a new history");
                await(() -> cache.entries()
                        .equals(emptied.client().scan("").stream().toList()));
                assertThat(events).isEmpty();
            }
        }
    }

    @Test
    void promotedStandbyKeepsWatchesAndLocks() throws Exception {
        try (MetaStore source = start();
                MetaStore standby = start("--standby-of=" + urlOf(source));
                TcpProxy relay = new TcpProxy(urlOf(source));
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            client.watch("k", events::add);
            Lock lock = client.withLockTtl(Duration.ofMinutes(1)).lock("lock");
            CompletableFuture<Lock> waiter =
                    client.withLockTtl(Duration.ofMinutes(1)).async().lock("lock");
            await(() -> client.count(Query.prefix("lock/")) == 2);
            assertThat(client.put("k", "before")).isEqualTo(events.take().revision());
            promote(urlOf(standby));
            long missed = standby.client().put("k", "after");

            relay.redirect(urlOf(standby));
            relay.disconnect();

            assertThat(events.take().revision()).isEqualTo(missed);
            assertThat(lock.isHeld()).isTrue();
            assertThat(client.commit(Txn.when(lock.guard())).succeeded()).isTrue();
            lock.close();
            assertThat(waiter.get().isHeld()).isTrue();
        }
    }

    private static void promote(URI standby) throws InterruptedException {
        ManagedChannel channel = NettyChannelBuilder.forAddress(standby.getHost(), standby.getPort())
                .usePlaintext()
                .build();
        try {
            var stub = StandbyGrpc.newBlockingStub(channel);
            await(() -> stub.status(StandbyStatusRequest.getDefaultInstance()).getState()
                    == StandbyStatusResponse.State.FOLLOWING);
            assertThat(stub.promote(PromoteRequest.newBuilder()
                                    .setFence(true)
                                    .setTimeoutMillis(60_000)
                                    .build())
                            .getError())
                    .isEmpty();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void skipsAPeerPort() {
        try (MetaStore store = start();
                RemoteClient wrong = MetaStore.connect(store.peerEndpoints())) {
            assertThatThrownBy(() -> wrong.put("k", ""))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("not an etcd client port");
            Host.main(store.peerEndpoints().get(0) + "," + urlOf(store));
        }
    }

    /** Uses its own JVM, which reads the property for the hosts file only once. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void skipsTheSilentAddressOfAName(@TempDir Path directory) throws Exception {
        Path hosts =
                Files.writeString(directory.resolve("hosts"), "127.0.0.2 my_store.test\n127.0.0.1 my_store.test\n");
        try (MetaStore store = start();
                ServerSocket silent =
                        new ServerSocket(urlOf(store).getPort(), 50, InetAddress.getByName("127.0.0.2"))) {
            Process host = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-Djdk.net.hosts.file=" + hosts,
                            "-cp",
                            System.getProperty("java.class.path"),
                            Host.class.getName(),
                            "my_store.test:" + silent.getLocalPort())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(host.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(host.waitFor()).as(output).isZero();
        }
    }

    @Test
    void failsOverToAnAdvertisedUrlOnlyWithinItsCluster() throws Exception {
        try (MetaStore stranger = start();
                TcpProxy advertised = new TcpProxy(urlOf(stranger));
                MetaStore store = start("--advertise-client-urls=http://" + advertised.endpoint());
                TcpProxy seed = new TcpProxy(urlOf(store));
                RemoteClient client = MetaStore.remote(seed.endpoint())
                        .refreshEndpoints(Duration.ofMillis(20))
                        .connect()) {
            client.put("k", "ours");
            await(() -> Checks.metric(urlOf(store), "grpc_server_started_total", "MemberList") > 1);

            seed.close();

            await(() -> advertised.accepted() > 1);
            assertThatThrownBy(() -> client.withTimeout(Duration.ofMillis(100)).get("k"))
                    .hasMessageContaining("another cluster");
            advertised.redirect(urlOf(store));
            assertThat(client.get("k").map(KeyValue::value)).contains("ours");
        }
    }

    @Test
    @MetaStoreTest
    void reportsAnOutageAndTheRecovery(TestCluster cluster) throws Exception {
        TestMember member = cluster.leader();
        List<ConnectionState> states = new CopyOnWriteArrayList<>();
        Watch subscription;
        try (RemoteClient client = MetaStore.connect(cluster.clientEndpoints());
                PrefixCache cache = PrefixCache.start(client, "")) {
            await(cache::isCurrent);
            subscription = client.watchConnection(states::add);

            member.kill();
            await(() -> states.contains(ConnectionState.DISCONNECTED));
            assertThat(cache.isCurrent()).isFalse();
            assertRejected(
                    Reason.UNAVAILABLE,
                    () -> client.withTimeout(Duration.ofHours(1)).tryLock("lock", Duration.ZERO));

            member.restart();
            await(cache::isCurrent);
            client.put("k", "");
        }
        subscription.whenClosed().get();
        assertThat(states)
                .containsSubsequence(
                        ConnectionState.CONNECTED,
                        ConnectionState.DISCONNECTED,
                        ConnectionState.CONNECTED,
                        ConnectionState.CLOSED);
    }

    static final class Host {
        private Host() {}

        /** Connects several times, because a client picks its first address at random. */
        public static void main(String... endpoints) {
            for (int i = 0; i < 8; i++) {
                try (RemoteClient client = MetaStore.connect(endpoints)) {
                    client.put("k", "");
                }
            }
        }
    }
}
