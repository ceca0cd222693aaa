package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.Ports;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import io.metastore.server.process.TcpProxy;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class FailoverTest {
    private final BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();

    @Test
    @MetaStoreTest(members = 3, auth = true, tls = true)
    void failsOverFromPartitionedAndCrashedMembers(TestCluster cluster) throws Exception {
        try (RemoteClient client = MetaStore.remote(cluster.clientEndpoints())
                .trustedCa(cluster.certificate())
                .credentials(TestCluster.ROOT_USER, TestCluster.ROOT_PASSWORD)
                .connect()) {
            client.watch("k", events::add);
            Lock lock = client.withLockTtl(Duration.ofMinutes(1)).lock("lock");
            client.admin().reclaimSpace();
            for (Consumer<TestMember> fault : List.<Consumer<TestMember>>of(cluster::partition, TestMember::kill)) {
                cluster.heal();
                long used = client.admin().status().memberId();
                fault.accept(cluster.members().stream()
                        .filter(member -> member.client().admin().status().memberId() == used)
                        .findAny()
                        .orElseThrow());
                long revision = cluster.leader().client().put("k", "v");

                assertThat(client.get("k").map(KeyValue::modRevision)).contains(revision);
                assertThat(events.take().revision()).isEqualTo(revision);
                assertThat(client.commit(Txn.when(lock.guard()).then(Op.put("guarded", "")))
                                .succeeded())
                        .isTrue();
            }
        }
    }

    @Test
    @MetaStoreTest
    void failsOverFromASilentConnectionAndRetriesOnlyTheRead(URI endpoint) throws Exception {
        try (TcpProxy relay = new TcpProxy(endpoint);
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            client.watch("k", events::add);
            relay.mute();

            CompletableFuture<Long> write = client.async().put("k", "v");

            assertThat(client.get("other")).isEmpty();
            assertThatThrownBy(write::get)
                    .cause()
                    .isInstanceOf(OutcomeUnknownException.class)
                    .hasMessageContaining("may have been applied");
            assertThat(events.take().key()).isEqualTo("k");
            assertThat(client.get("k").map(KeyValue::version)).contains(1L);
        }
    }

    @Test
    @MetaStoreTest
    void unsentWriteWaitsForTheClusterOrIsRejected(TestCluster cluster, URI endpoint) throws Exception {
        TestMember member = cluster.leader();
        member.stop();
        try (RemoteClient client = MetaStore.connect(Ports.freeUrl() + "," + endpoint)) {
            CompletableFuture<Long> waiting = client.async().put("waiting", "");
            assertThatThrownBy(() -> client.withTimeout(Duration.ofMillis(200)).put("expired", ""))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining(endpoint.toString());

            member.restart();

            waiting.get();
            assertThat(client.scan("")).extracting(KeyValue::key).containsExactly("waiting");
        }
    }

    @Test
    void closeFailsWaitingCalls() {
        RemoteClient client = MetaStore.remote(List.of(Ports.freeUrl()))
                .credentials("user", "password")
                .connect();
        List<CompletableFuture<?>> calls = List.of(
                client.async().put("k", ""),
                client.async().lock("k"),
                client.async().watch("k", events::add));

        client.close();
        client.close();

        calls.forEach(call -> assertRejected(Reason.CLOSED, call::get));
        assertRejected(Reason.CLOSED, () -> client.get("k"));
    }

    @Test
    @MetaStoreTest(members = 2)
    void quietWatchSurvivesCompactionAndALostQuorum(TestCluster cluster) throws Exception {
        TestMember survivor = cluster.leader();
        TestMember other = cluster.followers().get(0);
        try (RemoteClient remote = MetaStore.connect(List.of(survivor.clientEndpoint()))) {
            survivor.client().watch("quiet", events::add);
            remote.watch("future", Long.MAX_VALUE, events::add);
            Watch watch = remote.watch("quiet", events::add);
            IntStream.range(0, 5).forEach(i -> remote.put("busy", ""));
            cluster.compact();
            other.kill();
            await(() -> Checks.watchers(survivor) == 0);
            assertThat(remote.admin().status().leaderId()).isZero();
            await(() -> remote.connectionState() == ConnectionState.DEGRADED && !watch.isCurrent());
            assertThat(remote.read(Query.key("busy").serializable())).hasSize(1);

            other.restart();

            long revision = other.client().put("quiet", "");
            assertThat(List.of(events.take(), events.take())).allMatch(event -> event.revision() == revision);
        }
    }

    @Test
    @MetaStoreTest
    void watchFailsAndCacheReloadsWhenTheRevisionDecreases(URI endpoint) throws Exception {
        try (TestCluster restored = TestCluster.start(1);
                TcpProxy relay = new TcpProxy(endpoint);
                RemoteClient client = MetaStore.connect(relay.endpoint());
                PrefixCache cache = PrefixCache.start(client, "")) {
            restored.client().put("old", "");
            client.put("old", "");
            cache.whenReady().get();
            client.put("lost", "");
            await(() -> cache.get("lost").isPresent());
            Watch watch = client.watch("k", events::add);

            relay.redirect(restored.clientEndpoints().get(0));
            relay.disconnect();

            assertRejected(Reason.COMPACTED, watch.whenClosed()::get);
            await(() -> cache.get("lost").isEmpty());
        }
    }

    @Test
    @MetaStoreTest
    void lockRepeatsItsInterruptedFirstRequest(URI endpoint) throws Exception {
        try (TcpProxy relay = new TcpProxy(endpoint);
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            client.get("connected");
            relay.mute();
            CompletableFuture<Lock> lock = client.async().lock("job");
            await(() -> leases(endpoint) > 0);
            relay.disconnect();

            assertThat(lock.get().isHeld()).isTrue();
            assertThat(client.scan("job/")).hasSize(1);
        }
    }

    @Test
    @MetaStoreTest
    void grantWhoseResponseWasLostCreatesOneLease(URI endpoint) throws Exception {
        try (TcpProxy relay = new TcpProxy(endpoint);
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            client.get("connected");
            relay.mute();
            CompletableFuture<Lease> grant = client.async().grantLease(Duration.ofHours(1));
            await(() -> leases(endpoint) > 0);
            relay.disconnect();

            Lease lease = grant.get();
            client.put("k", "", lease);
            assertThat(lease.ttl()).hasHours(1);
            assertThat(leases(endpoint)).isOne();
        }
    }

    private static int leases(URI endpoint) {
        return Checks.metric(endpoint, "etcd_debugging_lease_granted_total", "");
    }

    @Test
    @MetaStoreTest
    void releaseThatTimedOutIsRepeatedAfterTheOutage(TestCluster cluster, URI endpoint) throws Exception {
        try (TcpProxy relay = new TcpProxy(endpoint);
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            Lock lock = client.withTimeout(Duration.ofSeconds(5))
                    .withLockTtl(Duration.ofHours(1))
                    .lock("job");
            relay.redirect(Ports.freeUrl());
            relay.disconnect();
            lock.close();
            assertThat(cluster.client().scan("job/")).hasSize(1);

            relay.redirect(endpoint);
            await(() -> cluster.client().scan("job/").count() == 0);
        }
    }

    @Test
    @MetaStoreTest
    void shortWatchesAndLocksReuseTheirStreams(URI endpoint) throws Exception {
        try (RemoteClient client = MetaStore.connect(List.of(endpoint))) {
            long start = System.nanoTime();
            for (int i = 0; i < 100; i++) {
                client.watch("k", event -> {}).close();
                client.lock("job").close();
            }
            for (String method : List.of("\"Watch\"", "\"LeaseKeepAlive\"")) {
                int streams = Checks.metric(endpoint, "grpc_server_started_total", method);
                long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
                assertThat(streams).as(method).isBetween(1, 2 + (int) seconds);
            }
        }
    }
}
