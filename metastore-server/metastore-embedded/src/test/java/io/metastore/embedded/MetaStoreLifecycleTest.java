package io.metastore.embedded;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static io.metastore.embedded.Checks.post;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MemberStatus;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.Identity;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class MetaStoreLifecycleTest {
    @TempDir
    Path directory;

    @Test
    void opensPortsOnlyOnRequestAndKeepsItsData() throws Exception {
        try (MetaStore store = MetaStore.inMemory(directory).start()) {
            assertThat(store.clientEndpoints()).isEmpty();
            assertThat(store.peerEndpoints()).isEmpty();
            store.client().put("k", "v");
        }
        try (MetaStore store = MetaStore.inMemory(directory)
                .listen("http://127.0.0.1:0")
                .flags("--listen-peer-urls", "http://127.0.0.1:0")
                .start()) {
            assertThat(post(store.clientEndpoints().get(0), "kv/range", "{'key':'aw=='}"))
                    .contains("dg==");
            assertThat(store.peerEndpoints().get(0).getPort()).isPositive();
        }
    }

    @Test
    void closeEndsWatchesLocksAndWaiters() throws Exception {
        MetaStore store = MetaStore.inMemory().start();
        MetaStoreClient client = store.client().withLockTtl(Duration.ofHours(1));
        Watch watch = client.watch("k", event -> {});
        Lock lock = client.lock("lock");
        CompletableFuture<Lock> waiter = client.async().lock("lock");
        await(() -> client.scan("lock/").count() == 2);

        store.close();

        assertThat(store.whenTerminated()).isCompleted();
        assertRejected(Reason.CLOSED, watch.whenClosed()::get);
        assertRejected(Reason.CLOSED, waiter::get);
        assertRejected(Reason.CLOSED, () -> client.async().get("k").get());
        assertRejected(Reason.CLOSED, () -> client.watch("k", event -> {}));
        lock.whenLost().get();
        lock.close();
    }

    @Test
    void closeCancelsAStartThatWaitsForAQuorum() throws Exception {
        try (ServerSocket silentPeer = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            Map<String, URI> peers = Map.of(
                    "a",
                    URI.create("http://127.0.0.1:0"),
                    "b",
                    URI.create("http://127.0.0.1:" + silentPeer.getLocalPort()));
            MetaStore store = MetaStore.inMemory().cluster("a", peers).startAsync();
            silentPeer.accept().close();
            assertRejected(Reason.UNAVAILABLE, () -> store.client().get("k"));

            store.close();

            assertThatThrownBy(store.whenReady()::get).hasCauseInstanceOf(StartupException.class);
        }
    }

    @Test
    void failedStartNamesItsCause() {
        try (MetaStore first = MetaStore.onDisk(directory).start()) {
            assertThatThrownBy(MetaStore.onDisk(directory)::start)
                    .isInstanceOf(StartupException.class)
                    .hasMessageContaining(directory.toString());
            assertThatThrownBy(MetaStore.onDisk(directory).startAsync().whenTerminated()::get)
                    .hasMessageContaining(directory.toString());
            assertThat(first.client().putIfAbsent("k", "v")).isTrue();
        }
        assertThatThrownBy(() -> MetaStore.inMemory().flags("--no-such-flag"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("no-such-flag");
    }

    @Test
    void auditsInProcessRequests() {
        Path log = directory.resolve("audit.log");
        try (MetaStore store = MetaStore.inMemory().flags("--audit-log=" + log).start()) {
            store.client().put("audited-key", "v");
        }
        assertThat(log).content().contains("audited-key");
    }

    @Test
    void eachMemberHasItsOwnMemoryBudget() {
        Consumer<MetaStoreClient> write16MiB =
                client -> IntStream.range(0, 160).forEach(i -> client.put("k" + i, new byte[105_000]));
        try (MetaStore small = MetaStore.inMemory().memoryBudget(32 << 20).start();
                MetaStore large = MetaStore.inMemory().start();
                TestCluster cluster =
                        TestCluster.builder().memoryBudget(32 << 20).start()) {
            for (MetaStoreClient full : List.of(small.client(), cluster.client())) {
                assertThatThrownBy(() -> write16MiB.accept(full))
                        .isInstanceOf(RejectedException.class)
                        .hasFieldOrPropertyWithValue("reason", Reason.NO_SPACE);
                assertThat(full.get("k0")).isPresent();
                MemberStatus status = full.admin().status();
                assertThat((double) status.sizeBytes() / status.quotaBytes()).isBetween(0.9, 1.1);
            }
            write16MiB.accept(large.client());
            cluster.wipe();
            assertThat(cluster.client().putIfAbsent("k0", new byte[1 << 20])).isTrue();
        }
        assertThatThrownBy(MetaStore.inMemory().memoryBudget(1)::start)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("memory-budget");
    }

    @Test
    void holdsTheFeatureLevelWithoutAPort() throws Exception {
        try (MetaStore store = MetaStore.inMemory(directory).start()) {
            assertRejected(Reason.INVALID_REQUEST, () -> store.client().admin().holdFeatureLevel(99));
            assertRejected(Reason.INVALID_REQUEST, () -> store.client().admin().holdFeatureLevel(5));
            store.client().admin().holdFeatureLevel(6);
            assertThat(directoryLevel()).isEqualTo(6);
            store.client().admin().releaseFeatureLevel();
            store.client().admin().releaseFeatureLevel();
        }
    }

    private int directoryLevel() {
        try {
            return Identity.load(directory.resolve("member/identity")).format();
        } catch (StartException unreadable) {
            throw new AssertionError(unreadable);
        }
    }
}
