package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import io.metastore.server.process.TcpProxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The callers of one client share its threads, queue, login and streams, but not their trouble. */
class CallerIsolationIT {
    private static <T> List<CompletableFuture<T>> start(int count, IntFunction<CompletableFuture<T>> request) {
        return IntStream.range(0, count).mapToObj(request).toList();
    }

    private static RemoteClient connect(TestMember member) {
        return MetaStore.connect(List.of(member.clientEndpoint()));
    }

    @Test
    void slowListenersShareABoundedNumberOfThreads() throws Exception {
        try (TestCluster cluster = TestCluster.start(1)) {
            Set<Thread> threads = ConcurrentHashMap.newKeySet();
            CountDownLatch events = new CountDownLatch(1000);
            CountDownLatch closings = new CountDownLatch(1000);
            List<Watch> watches =
                    start(1000, i -> cluster.client().async().watch("k", event -> work(threads, events))).stream()
                            .map(CompletableFuture::join)
                            .toList();

            cluster.client().put("k", "");
            events.await();
            assertThat(threads).hasSizeLessThanOrEqualTo(512);

            threads.clear();
            watches.forEach(watch -> watch.whenClosed().thenRun(() -> work(threads, closings)));
            watches.forEach(Watch::close);
            closings.await();
            assertThat(threads).hasSizeLessThanOrEqualTo(512);
        }
    }

    @Test
    void everyLossIsReportedAlthoughEachReportBlocks() throws Exception {
        try (TestCluster cluster = TestCluster.start(1)) {
            CountDownLatch reported = new CountDownLatch(600);
            Lease lease = cluster.client().grantLease(Duration.ofMinutes(5));
            List<CompletableFuture<Void>> reports = start(
                    600,
                    i -> lease.whenLost().thenRun(() -> {
                        reported.countDown();
                        Uninterruptibles.awaitUninterruptibly(reported);
                    }));

            lease.close();

            reported.await();
            reports.forEach(CompletableFuture::join);
        }
    }

    @Test
    void listenersAndCallbacksHaveTheClassLoaderOfTheClientsCreatorAndNoThreadLocalOfACaller() throws Exception {
        InheritableThreadLocal<String> request = new InheritableThreadLocal<>();
        Thread test = Thread.currentThread();
        ClassLoader original = test.getContextClassLoader();
        ClassLoader application = new ClassLoader(original) {};
        test.setContextClassLoader(application);
        try (MetaStore store = MetaStore.inMemory().start()) {
            test.setContextClassLoader(original);
            request.set("secret");
            Watch watch = store.client().watch("k", event -> {});
            BlockingQueue<List<Object>> inherited = new LinkedBlockingQueue<>();
            Runnable report = () -> {
                if (!Thread.currentThread().equals(test)) {
                    inherited.add(Arrays.asList(Thread.currentThread().getContextClassLoader(), request.get()));
                }
            };

            watch.whenClosed().thenRun(report);
            watch.close();
            assertThat(inherited.take()).containsExactly(application, null);

            while (inherited.isEmpty()) { // the caller runs the callback of a complete future itself
                store.client().async().get("k").thenRun(report).join();
            }
            assertThat(inherited.take()).containsExactly(application, null);
        } finally {
            test.setContextClassLoader(original);
            request.remove();
        }
    }

    @Test
    void lockPassesOnAndItsLossIsReportedWhileAllListenerThreadsAreBlocked() throws Exception {
        try (TestCluster cluster = TestCluster.start(1)) {
            MetaStoreClient client = cluster.client();
            CountDownLatch blocked = new CountDownLatch(512);
            CountDownLatch released = new CountDownLatch(1);
            start(
                            600,
                            i -> client.async().watch("k", event -> {
                                blocked.countDown();
                                Uninterruptibles.awaitUninterruptibly(released);
                            }))
                    .forEach(CompletableFuture::join);
            try {
                client.put("k", "");
                blocked.await();
                Lock first = client.lock("x");
                CompletableFuture<Lock> second = client.async().lock("x");
                await(() -> client.count(Query.prefix("x/")) == 2);

                first.close();
                CompletableFuture<Void> lost = second.get().whenLost();
                client.deletePrefix("x/");

                lost.get();
            } finally {
                released.countDown();
            }
        }
    }

    @Test
    void blockedCallbacksHoldUpNeitherCallsNorRecipes() throws Exception {
        try (TestCluster cluster = TestCluster.start(1)) {
            MetaStoreClient client = cluster.client();
            int count = 4 + Runtime.getRuntime().availableProcessors();
            Semaphore blocked = new Semaphore(0);
            CountDownLatch released = new CountDownLatch(1);
            Thread test = Thread.currentThread();
            try {
                while (blocked.availablePermits() < count) {
                    CountDownLatch started = new CountDownLatch(1);
                    client.async().put("k", "").thenRun(() -> {
                        boolean blocks = !Thread.currentThread().equals(test);
                        blocked.release(blocks ? 1 : 0);
                        started.countDown();
                        if (blocks) {
                            Uninterruptibles.awaitUninterruptibly(released);
                        }
                    });
                    started.await();
                }
                try (LeaderLatch latch = LeaderLatch.start(client, "job", "me")) {
                    await(() -> latch.leadership().isPresent());
                }
            } finally {
                released.countDown();
            }
        }
    }

    private static void work(Set<Thread> threads, CountDownLatch done) {
        threads.add(Thread.currentThread());
        synchronized (threads) {
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(1));
        }
        done.countDown();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void watchesOutliveANewLoginWhileRolesChange(boolean inProcess) throws Exception {
        try (TestCluster cluster =
                        TestCluster.builder().flags("--bcrypt-cost=8").start();
                RemoteClient remote = connect(cluster.leader())) {
            AuthAdmin admin =
                    new AuthAdmin(cluster.leader().clientEndpoint()).enable().logIn();
            MetaStoreClient app = (inProcess ? cluster.client() : remote).withCredentials("app", AuthAdmin.PASSWORD);
            BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
            Watch old = app.watch("config", events::add);
            admin.post("user/changepw", "{'name':'app','password':'" + AuthAdmin.PASSWORD + "'}"); // revokes the token

            CompletableFuture<Watch> added = app.async().watch("other", event -> {});
            for (int role = 0; !added.isDone(); role++) {
                admin.post("role/add", "{'name':'tenant" + role + "'}");
            }

            assertThat(added).isCompleted();
            assertThat(old.whenClosed()).isNotDone();
            long revision = app.put("config", "new");
            assertThat(events.take().revision()).isEqualTo(revision);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void loginOutlastsTheTimeoutOfTheRequestThatStartedIt(boolean inProcess) throws Exception {
        try (TestCluster cluster =
                        TestCluster.builder().flags("--bcrypt-cost=11").start();
                RemoteClient remote = connect(cluster.leader())) {
            new AuthAdmin(cluster.leader().clientEndpoint()).enable();
            AsyncMetaStoreClient hurried = (inProcess ? cluster.client() : remote)
                    .withCredentials("app", AuthAdmin.PASSWORD)
                    .withTimeout(Duration.ofMillis(40))
                    .async();

            await(() ->
                    hurried.get("k").handle((value, failure) -> failure == null).join());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void serializableReadsOvertakeWritesThatWaitForALeader(boolean inProcess) throws Exception {
        try (TestCluster cluster = TestCluster.builder()
                        .members(2)
                        .flags("--heartbeat-interval=30", "--election-timeout=300")
                        .start();
                RemoteClient remote = connect(cluster.members().get(0))) {
            TestMember member = cluster.members().get(0);
            MetaStoreClient client = inProcess ? member.client() : remote;
            member.client().put("config", "value");
            remote.get("config");
            cluster.members().get(1).kill();
            await(() -> remote.connectionState() == ConnectionState.DEGRADED);
            start(600, i -> client.withTimeout(Duration.ofMinutes(5)).async().put("status/" + i, ""));

            assertThat(start(20, i -> client.async().count(Query.key("config").serializable())))
                    .map(CompletableFuture::join)
                    .containsOnly(1L);
        }
    }

    @Test
    void watchIsNotCurrentWhileItsEventsQueueOnASlowLink() throws Exception {
        try (TestCluster cluster = TestCluster.start(1);
                TcpProxy link = new TcpProxy(cluster.leader().clientEndpoint());
                RemoteClient client = MetaStore.connect(link.endpoint())) {
            BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
            Watch watch = client.watch("k", events::add);
            await(watch::isCurrent);
            link.limitTo(100_000);
            IntStream.range(0, 100).forEach(i -> cluster.client().put("k", new byte[50_000]));

            await(() -> !watch.isCurrent() || events.size() == 100);
            assertThat(events.size()).isLessThan(100);

            link.limitTo(0);
            await(() -> watch.isCurrent() && events.size() == 100);
        }
    }

    @Test
    void watchesExceedTheRequestLimitOfAnNginxStream() throws Exception {
        Backend backend = Link.NGINX.inFrontOf(Backend.Ours.start(TestCluster::client));
        try {
            String prefix = "tenants/".repeat(100);
            CountDownLatch events = new CountDownLatch(1000);
            start(1000, i -> backend.client().async().watchPrefix(prefix + new UUID(0, i), event -> events.countDown()))
                    .forEach(CompletableFuture::join);

            backend.restart();
            start(1000, i -> backend.direct().async().put(prefix + new UUID(0, i), ""))
                    .forEach(CompletableFuture::join);

            events.await();
        } finally {
            backend.close();
        }
    }
}
