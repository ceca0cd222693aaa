package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.Claim;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.recipes.WorkQueue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs transfers, a counter, a semaphore and a queue from two clients with limited permissions, while connections break and
 * members fail. With relays, the second client also uses proxies that retry. No call may report an unknown outcome. Options: {@code -Dseed} and {@code -Dtransact.faults}.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class TransactFaultsIT {
    private static final int ACCOUNTS = 5;
    private static final int PERMITS = 2;
    /** Outlasts every fault, because a holder whose lease expires can overlap its successor. */
    private static final Duration PERMIT_TTL = Duration.ofMinutes(10);

    private interface Step {
        void run(Random random) throws Exception;
    }

    private final Random seeds = new Random(Long.getLong("seed", 7));
    private final AtomicLongArray balances = new AtomicLongArray(ACCOUNTS);
    private final AtomicInteger transfers = new AtomicInteger();
    private final Queue<Long> counted = new ConcurrentLinkedQueue<>();
    private final AtomicInteger holders = new AtomicInteger();
    private final AtomicInteger mostHolders = new AtomicInteger();
    private final Set<String> added = ConcurrentHashMap.newKeySet();
    private final Queue<String> completed = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;

    @Test
    void onMetaStoreWithLostRequestsAndResponses() throws Exception {
        runWithRelays(false);
    }

    @Test
    @EnabledIfEnvironmentVariable(named = "METASTORE_ETCD_BIN", matches = ".+")
    void onEtcd() throws Exception {
        runWithRelays(true);
    }

    @Test
    void onPackagedMembersWhoseLeaderIsKilled(@TempDir Path directory) throws Exception {
        try (PackagedCluster cluster = new PackagedCluster(directory)) {
            cluster.start();
            try (RemoteClient first = cluster.connectThrough(cluster.leader());
                    RemoteClient second =
                            cluster.connectThrough(cluster.members().get(0))) {
                check(List.of(first, second), 2, random -> {
                    PackagedCluster.Member leader = cluster.leader();
                    leader.kill();
                    leader.restart();
                });
            }
        }
    }

    private void runWithRelays(boolean etcd) throws Exception {
        List<RetryingProxy> proxies = new ArrayList<>();
        try (ModelCluster cluster = new ModelCluster(etcd)) {
            AuthAdmin admin = new AuthAdmin(cluster.members().get(0).url).enable();
            if (etcd) {
                admin.logIn().grantMarkers();
            }
            for (ModelCluster.Member member : cluster.members()) {
                proxies.add(new RetryingProxy(member.clientLink.endpoint()));
            }
            try (RemoteClient first = cluster.connect("app", true);
                    RemoteClient second = MetaStore.remote(proxies.stream()
                                    .map(RetryingProxy::endpoint)
                                    .toArray(String[]::new))
                            .credentials("app", AuthAdmin.PASSWORD)
                            .connect()) {
                AtomicInteger faults = new AtomicInteger();
                check(List.of(first, second), Integer.getInteger("transact.faults", 9), random -> {
                    int fault = faults.getAndIncrement();
                    if (fault % 3 == 2) {
                        cluster.members().get(fault / 3 % 3).restart(); // each in turn, so also the leader
                        return;
                    }
                    for (ModelCluster.Member member : cluster.members()) {
                        member.clientLink.mute();
                    }
                    Thread.sleep(fault % 3 * random.nextInt(200));
                    for (ModelCluster.Member member : cluster.members()) {
                        member.clientLink.disconnect();
                    }
                });
            }
            assertThat(proxies).anyMatch(proxy -> proxy.repeatedTransactions() > 0);
        } finally {
            proxies.forEach(RetryingProxy::close);
        }
    }

    private void check(List<MetaStoreClient> clients, int faults, Step fault) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        List<WorkQueue> queues = new ArrayList<>();
        List<Future<?>> loops = new ArrayList<>();
        try {
            for (MetaStoreClient client : clients) {
                Counter counter = Counter.on(client, "counter");
                WorkQueue queue = WorkQueue.on(client, "queue/", Duration.ofSeconds(4));
                queues.add(queue);
                for (Step step : List.<Step>of(
                        random -> transfer(client, random),
                        random -> counted.add(counter.increment()),
                        random -> holdPermit(client, random),
                        random -> produce(queue),
                        random -> consume(queue, random))) {
                    for (int i = 0; i < 2; i++) {
                        Random random = new Random(seeds.nextLong());
                        loops.add(threads.submit(() -> repeat(step, random)));
                    }
                }
            }
            for (int i = 0; i <= faults; i++) {
                int before = transfers.get();
                await(() -> (transfers.get() > before + 10 && mostHolders.get() >= PERMITS) || stopped);
                if (i < faults) {
                    fault.run(seeds);
                }
            }
            stopped = true;
            for (Future<?> loop : loops) {
                loop.get(2, TimeUnit.MINUTES);
            }
            while (queues.get(0).size() > 0) {
                consume(queues.get(0), seeds);
            }
            verify(clients.get(0));
        } finally {
            threads.shutdownNow();
            queues.forEach(WorkQueue::close);
        }
    }

    private Void repeat(Step step, Random random) throws Exception {
        try {
            while (!stopped) {
                try {
                    step.run(random);
                } catch (RejectedException withoutEffect) {
                    assertThat(withoutEffect.reason())
                            .as(withoutEffect.toString())
                            .isEqualTo(Reason.UNAVAILABLE);
                }
            }
            return null;
        } finally {
            stopped = true;
        }
    }

    private void transfer(MetaStoreClient client, Random random) {
        int from = random.nextInt(ACCOUNTS);
        int to = random.nextInt(ACCOUNTS);
        int amount = 1 + random.nextInt(1000);
        client.transact(tx -> {
            if (amount % 4 == 0) {
                assertThat(tx.getPrefix("accounts/").stream()
                                .mapToLong(entry -> Long.parseLong(entry.value()))
                                .sum())
                        .isZero();
            }
            tx.put("accounts/" + from, tx.getLong("accounts/" + from) - amount);
            tx.put("accounts/" + to, tx.getLong("accounts/" + to) + amount);
            return true;
        });
        balances.addAndGet(from, -amount);
        balances.addAndGet(to, amount);
        transfers.incrementAndGet();
    }

    private void holdPermit(MetaStoreClient client, Random random) throws InterruptedException {
        try (Lock permit = client.withLockTtl(PERMIT_TTL).acquirePermit("permits", PERMITS)) {
            assertThat(permit.isHeld()).isTrue();
            mostHolders.accumulateAndGet(holders.incrementAndGet(), Math::max);
            Thread.sleep(random.nextInt(200));
            holders.decrementAndGet();
        }
    }

    private void produce(WorkQueue queue) throws InterruptedException {
        if (added.size() - completed.size() < 20) {
            added.add(queue.add("job"));
        } else {
            Thread.sleep(20);
        }
    }

    private void consume(WorkQueue queue, Random random) throws InterruptedException {
        Optional<Claim> next = queue.poll(Duration.ofMillis(200));
        if (next.isPresent()) {
            try (Claim claim = next.get()) {
                if (random.nextInt(5) > 0 && claim.complete(Op.put("results/" + claim.id(), ""))) {
                    completed.add(claim.id());
                }
            }
        }
    }

    private void verify(MetaStoreClient client) {
        System.out.printf("%d transfers, %d increments, %d jobs%n", transfers.get(), counted.size(), added.size());
        for (int account = 0; account < ACCOUNTS; account++) {
            assertThat(Counter.on(client, "accounts/" + account).get()).isEqualTo(balances.get(account));
        }
        assertThat(counted.stream().sorted().toList())
                .isEqualTo(
                        LongStream.rangeClosed(1, Counter.on(client, "counter").get())
                                .boxed()
                                .toList());
        assertThat(mostHolders).hasValue(PERMITS);
        assertThat(completed.stream().sorted().toList())
                .isNotEmpty()
                .isEqualTo(added.stream().sorted().toList());
        assertThat(client.scan("results/")).hasSameSizeAs(added).allMatch(result -> result.version() == 1);
    }
}
