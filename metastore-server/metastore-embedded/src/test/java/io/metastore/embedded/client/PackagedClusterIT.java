package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.recipes.LeaderObserver;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.recipes.Recipe;
import io.metastore.embedded.recipes.Registration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The remote client and every recipe against server processes, through a rolling restart and a leader kill. */
@Tag("quiet")
@Isolated("a member that gets no CPU for seconds looks like a failed one")
@Timeout(600)
class PackagedClusterIT {
    private static final Duration TTL = Duration.ofMinutes(5);

    private final Queue<String> problems = new ConcurrentLinkedQueue<>();
    private final AtomicInteger holders = new AtomicInteger();

    @Test
    void restartFailsNoCallAndKillOnlyTheWriteInFlight(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
            throws Exception {
        List<User> users = new ArrayList<>();
        try (PackagedCluster cluster = new PackagedCluster(directory)) {
            try {
                cluster.start();
                for (PackagedCluster.Member member : cluster.members()) {
                    users.add(new User(cluster.connectThrough(member), users.size()));
                }
                users.forEach(User::start);
                awaitProgress(users);

                for (PackagedCluster.Member member : cluster.members()) {
                    member.restart();
                    awaitProgress(users);
                }
                assertThat(problems)
                        .as("after the restart; logs in %s", directory)
                        .isEmpty();
                assertThat(users).allMatch(user -> user.unknownPuts.get() == 0);

                PackagedCluster.Member leader = cluster.leader();
                users.add(new User(cluster.connectThrough(leader), users.size()));
                users.get(3).start();
                awaitProgress(users);
                users.forEach(
                        user -> user.mayLoseAPut = user.client.admin().status().memberId() == leader.id());
                leader.kill();
                awaitProgress(users);

                for (User user : users) {
                    user.stop();
                }
                assertThat(problems).as("after the kill; logs in %s", directory).isEmpty();
                for (User user : users) {
                    user.verifyAndResign();
                }
            } finally {
                users.forEach(User::close);
            }
        }
    }

    /** Waits until every loop has completed calls that it began after this call. */
    private static void awaitProgress(List<User> users) throws InterruptedException {
        for (User user : users) {
            for (AtomicLong calls : user.progress) {
                long before = calls.get();
                await(() -> calls.get() >= before + 2);
            }
        }
    }

    private interface Call {
        void run() throws Exception;
    }

    /** One client with all recipes and busy callers. The first user holds a lock and two leaderships, and the others wait. */
    private final class User {
        final RemoteClient client;
        final List<AtomicLong> progress = new ArrayList<>();
        final AtomicLong unknownPuts = new AtomicLong();
        volatile boolean mayLoseAPut;

        private final MetaStoreClient patient;
        private final String name;
        private final List<Thread> threads = new ArrayList<>();
        private final AtomicLong puts = new AtomicLong();
        private final AtomicLong watchedVersion = new AtomicLong();
        private final CompletableFuture<Lock> lock;
        private final CompletableFuture<Leadership> campaign;
        private final LeaderLatch latch;
        private final LeaderObserver observer;
        private final Registration registration;
        private final PrefixCache cache;
        private final KeyValue registered;
        private volatile boolean running = true;

        User(RemoteClient client, int earlierUsers) throws Exception {
            this.client = client;
            patient = client.withLockTtl(TTL);
            name = "user" + earlierUsers;
            lock = patient.async().lock("held");
            campaign = patient.async().campaign("led", name);
            latch = LeaderLatch.start(patient, "latch", name);
            observer = LeaderObserver.start(client, "latch", leader -> {});
            registration = Registration.start(client, "instances/" + name, "", TTL);
            cache = PrefixCache.start(client, "data/");
            client.watch("data/" + name, event -> {
                if (event.current().orElseThrow().version() != watchedVersion.incrementAndGet()) {
                    problems.add(name + " missed or repeated an event");
                }
            });
            await(() -> Stream.of("held/", "led/", "latch/", "instances/")
                    .allMatch(prefix -> client.count(Query.prefix(prefix)) == earlierUsers + 1));
            registered = client.get("instances/" + name).orElseThrow();
        }

        void start() {
            repeat("put", this::put);
            repeat("get", () -> client.get("data/" + name));
            repeat(
                    "tryLock",
                    () -> patient.tryLock("free/" + UUID.randomUUID(), Duration.ZERO)
                            .orElseThrow()
                            .close());
            repeat("campaign", () -> patient.campaign("turns/" + name, name).close());
            repeat(
                    "update",
                    () -> registration.update(UUID.randomUUID().toString()).get());
            repeat("lock", () -> {
                Lock shared = patient.lock("shared");
                if (holders.incrementAndGet() > 1) {
                    problems.add("two holders");
                }
                Thread.sleep(2);
                holders.decrementAndGet();
                shared.close();
            });
        }

        private void put() {
            try {
                client.put("data/" + name, "");
                puts.incrementAndGet();
            } catch (OutcomeUnknownException unknown) {
                if (unknownPuts.incrementAndGet() > 1 || !mayLoseAPut) {
                    throw unknown;
                }
            }
        }

        private void repeat(String kind, Call call) {
            AtomicLong calls = new AtomicLong();
            progress.add(calls);
            Thread thread = new Thread(() -> {
                while (running) {
                    try {
                        call.run();
                    } catch (Exception failure) {
                        problems.add(name + " " + kind + ": " + failure);
                    }
                    calls.incrementAndGet();
                    // The pauses leave the members some CPU.
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(kind.equals("put") ? 20 : 250));
                }
            });
            threads.add(thread);
            thread.start();
        }

        void stop() throws InterruptedException {
            running = false;
            for (Thread thread : threads) {
                thread.join();
            }
        }

        /** Call in the order of creation, which must still be the order of the queues. */
        void verifyAndResign() throws Exception {
            long version = client.get("data/" + name).orElseThrow().version();
            assertThat(version).isBetween(puts.get(), puts.get() + unknownPuts.get());
            List<KeyValue> stored = client.scan("data/").stream().toList();
            await(() -> watchedVersion.get() == version && cache.entries().equals(stored));

            assertThat(client.get("instances/" + name).map(KeyValue::createRevision))
                    .contains(registered.createRevision());
            await(() -> latch.leadership().isPresent()
                    && observer.leader()
                            .filter(leader -> leader.value().equals(name))
                            .isPresent());
            for (Lock held :
                    List.of(lock.get(), campaign.get(), latch.leadership().orElseThrow())) {
                assertThat(held.isHeld()).isTrue();
                assertThat(held.fencingToken())
                        .as("joined the queue before its first put")
                        .isLessThan(firstPut());
            }
            lock.get().close();
            campaign.get().close();
            latch.close();
        }

        private long firstPut() {
            return client.get("data/" + name).orElseThrow().createRevision();
        }

        void close() {
            running = false;
            Stream.of(latch, observer, registration, cache).forEach(Recipe::close);
            client.close();
        }
    }
}
