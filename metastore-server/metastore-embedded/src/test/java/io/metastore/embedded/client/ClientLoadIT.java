package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.testing.Ports;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.server.process.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One client at the limits of a member with the default budget of 256 MiB, of a link, and of its own listeners. */
@Tag("quiet")
@Isolated("leases expire on a starved machine")
class ClientLoadIT {
    private static MetaStore start(String... flags) {
        return MetaStore.inMemory().listen(Ports.freeUrl()).flags(flags).start();
    }

    private static <T> List<T> all(int count, IntFunction<CompletableFuture<T>> request) {
        return IntStream.range(0, count).mapToObj(request).toList().stream()
                .map(CompletableFuture::join)
                .toList();
    }

    @Test
    void holdsWatchesLeasesAndALockThroughABurstAndAReconnect() throws Exception {
        try (MetaStore store = start();
                TcpProxy relay = new TcpProxy(store.clientEndpoints().get(0));
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            AsyncMetaStoreClient async = client.async();
            AtomicIntegerArray events = new AtomicIntegerArray(10_000);
            all(10_000, i -> async.watch("k" + i, event -> events.incrementAndGet(i)));
            List<Lease> leases =
                    all(1000, i -> async.grantLease(Duration.ofSeconds(8)).thenApply(Lease::keepAlive));
            Lock lock = client.withLockTtl(Duration.ofSeconds(8)).lock("lock");
            Lease control = client.grantLease(Duration.ofSeconds(8));

            all(20_000, i -> async.put("k" + i % 10_000, ""));
            relay.disconnect();
            all(10_000, i -> store.client().async().put("k" + i, "", leases.get(i % 1000)));

            control.whenLost().get();
            await(() -> IntStream.range(0, 10_000).allMatch(i -> events.get(i) == 3));
            assertThat(leases).allMatch(Lease::isAlive);
            assertThat(lock.isHeld()).isTrue();
            assertThat(client.count(Query.prefix(""))).isEqualTo(10_001);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--max-concurrent-streams=8", "--max-concurrent-requests=32"})
    void burstAppliesEachWriteOnceOnARestrictedMember(String limit) {
        try (MetaStore store = start(limit);
                RemoteClient client = MetaStore.connect(store.clientEndpoints())) {
            all(20, i -> client.withCredentials("user" + i, "").async().watch("w" + i, event -> {}));
            all(1000, i -> client.async().commit(Txn.of(Op.put("k", ""))));
            assertThat(client.get("k").map(KeyValue::version)).contains(1000L);
        }
    }

    @Test
    void slowTransfersKeepTheConnectionAndTheLock() throws Exception {
        try (MetaStore store = start();
                TcpProxy link = new TcpProxy(store.clientEndpoints().get(0), Duration.ZERO, 250_000);
                RemoteClient client = MetaStore.connect(link.endpoint())) {
            Lock lock = client.withLockTtl(Duration.ofSeconds(4)).lock("lock");

            client.put("large", new byte[1_200_000]);

            assertThat(client.get("large")).isPresent();
            assertThat(lock.isHeld()).isTrue();
        }
    }

    @Test
    void blockedListenersDelayNoOtherAndLeaveTheirBacklogOnTheMember() throws Exception {
        try (TestCluster cluster = TestCluster.start(1);
                RemoteClient client = MetaStore.connect(cluster.clientEndpoints())) {
            CompletableFuture<Void> unblocked = new CompletableFuture<>();
            List<Long> slow = new CopyOnWriteArrayList<>();
            List<Long> quick = new CopyOnWriteArrayList<>();
            all(40, i -> client.async().watch("block", event -> unblocked.join()));
            Watch lagging = client.watch("k", event -> {
                unblocked.join();
                slow.add(event.revision());
            });
            client.watch("k", event -> quick.add(event.revision()));
            client.put("block", "");

            List<Long> written = IntStream.range(0, 120)
                    .mapToObj(i -> client.put("k", new byte[100_000]))
                    .toList();

            await(() -> quick.equals(written) && Checks.watchers(cluster.leader()) == 41);
            assertThat(lagging.isCurrent()).isFalse();
            unblocked.complete(null);
            await(lagging::isCurrent);
            assertThat(slow).isEqualTo(written);
            assertRejected(Reason.INVALID_REQUEST, () -> client.watch("k".repeat(3 << 20), event -> {}));
            long last = client.put("k", "");
            await(() -> quick.contains(last));
        }
    }

    @Test
    void listenersThatBlockOrComputeDelayNoRenewalNoReportOfALossAndNoClose() throws Exception {
        Duration ttl = Duration.ofSeconds(4);
        int cores = Runtime.getRuntime().availableProcessors();
        CountDownLatch blocking = new CountDownLatch(400);
        CountDownLatch computing = new CountDownLatch(cores);
        CompletableFuture<Void> done = new CompletableFuture<>();
        try (TestCluster cluster = TestCluster.builder().auth(true).start();
                RemoteClient remote = MetaStore.remote(cluster.clientEndpoints())
                        .credentials(TestCluster.ROOT_USER, TestCluster.ROOT_PASSWORD)
                        .connect()) {
            all(
                    400,
                    i -> remote.async().watch("block", event -> {
                        blocking.countDown();
                        done.join();
                    }));
            all(
                    2 * cores,
                    i -> remote.async().watch("compute", event -> {
                        computing.countDown();
                        while (!done.isDone()) {
                            Thread.onSpinWait();
                        }
                    }));
            remote.put("block", "");
            blocking.await();
            remote.put("compute", "");
            computing.await();

            // Each of these clients must still log in.
            Supplier<Credentials> root = () -> new Credentials(TestCluster.ROOT_USER, TestCluster.ROOT_PASSWORD);
            List<Lock> locks = List.of(
                    remote.withCredentials(root).withLockTtl(ttl).lock("locks/remote"),
                    cluster.client().withCredentials(root).withLockTtl(ttl).lock("locks/embedded"));
            List<CompletableFuture<Void>> losses =
                    locks.stream().map(Lock::whenLost).toList();
            Lease neverRenewed = remote.grantLease(ttl.plusSeconds(1));
            neverRenewed.whenLost().get();
            assertThat(locks).allMatch(Lock::isHeld);

            assertThat(remote.deletePrefix("locks/")).isEqualTo(2);
            for (CompletableFuture<Void> loss : losses) {
                loss.get();
            }
            remote.close();
        } finally {
            done.complete(null);
        }
    }

    /** On virtual threads, a caller that waits for one of the client's locks would lose its carrier, and block the next waiters. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void listenersAndCallbacksThatCallTheClientAndComputeDelayNoRenewalAndNoReportOfALoss(boolean isRemote)
            throws Exception {
        Duration ttl = Duration.ofSeconds(4);
        int cores = Runtime.getRuntime().availableProcessors();
        CompletableFuture<Void> done = new CompletableFuture<>();
        try (MetaStore store = start();
                RemoteClient remote = MetaStore.connect(store.clientEndpoints())) {
            MetaStoreClient client = isRemote ? remote : store.client();
            Runnable work = () -> {
                for (int i = 0; i < 1000; i++) {
                    client.async().put("k", "");
                }
                while (!done.isDone()) {
                    Thread.onSpinWait();
                }
            };
            all(2 * cores, i -> client.async().watch("work", event -> work.run()));
            Lock lock = client.withLockTtl(ttl).lock("lock");
            CompletableFuture<Void> lost = lock.whenLost();
            CompletableFuture<Void> expired =
                    client.grantLease(ttl.plusSeconds(2)).whenLost();
            try {
                client.async().put("work", "");
                runAsCallback(client, work);

                expired.get(30, TimeUnit.SECONDS);
                assertThat(lock.isHeld()).isTrue();
                client.deletePrefix("lock/");
                lost.get(30, TimeUnit.SECONDS);
            } finally {
                done.complete(null);
            }
        }
    }

    /** A stage runs on the caller if its future is already complete, so this repeats the request until that is not the case. */
    private static void runAsCallback(MetaStoreClient client, Runnable work) throws Exception {
        Thread caller = Thread.currentThread();
        CompletableFuture<Boolean> ranOnCaller = new CompletableFuture<>();
        client.async().put("k", "").whenComplete((revision, failure) -> {
            if (failure != null) {
                ranOnCaller.completeExceptionally(failure);
                return;
            }
            boolean onCaller = Thread.currentThread().equals(caller);
            ranOnCaller.complete(onCaller);
            if (!onCaller) {
                work.run();
            }
        });
        if (ranOnCaller.get()) {
            runAsCallback(client, work);
        }
    }

    @Test
    void locksOvertakeABacklogOfWrites() throws Exception {
        try (MetaStore store = start("--max-concurrent-streams=8");
                TcpProxy link = new TcpProxy(store.clientEndpoints().get(0), Duration.ofMillis(20), 0);
                RemoteClient client = MetaStore.connect(link.endpoint())) {
            client.get("k");
            IntStream.range(0, 5000).forEach(i -> client.async().put("k", ""));
            CompletableFuture<Long> last = client.async().put("k", "");

            Lock lock = client.lock("lock");
            store.client().deletePrefix("lock/");
            lock.whenLost().get();
            lock.close();

            assertThat(last).isNotDone();
        }
    }

    @Test
    void cacheLoadsMoreThanOneResponseHolds() throws Exception {
        try (MetaStore store = start();
                RemoteClient client = MetaStore.connect(store.clientEndpoints())) {
            all(400, i -> client.async().put("k" + i, new byte[100_000]));
            assertThat(client.async().scan("k", 500).get().hasNext()).isTrue();
            try (PrefixCache cache = PrefixCache.start(client, "k")) {
                cache.whenReady().get();
                assertThat(cache.entries()).hasSize(400);
            }
        }
    }
}
