package io.metastore.embedded.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.embedded.SecretScanner;
import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.recipes.PrefixCache;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks the watches, caches, write retries, leases, locks and latches of one remote client against a model, while listeners stall,
 * connections break, members restart, history is compacted, and users and roles change. The seed fixes the choices, not the
 * timing. Options: {@code -Dseed}, {@code -Dmodel.seconds} and {@code -Dmodel.etcd=true}.
 */
class ClientModelIT {
    private static final Duration TTL = Duration.ofSeconds(4);
    /** Outlasts every fault, because a leader whose lease expires can overlap its successor. */
    private static final Duration LATCH_TTL = Duration.ofMinutes(10);

    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(2);

    private enum Fault {
        CUT,
        SILENCE,
        COMPACT,
        ADD_ROLE,
        REVOKE_TOKENS,
        RESTART
    }

    private interface Step {
        void run(Random random) throws Exception;
    }

    private final ModelHistory history = new ModelHistory();
    private final List<ModelWatch> watches = new ArrayList<>();
    private final List<ModelWatch> openWatches = new ArrayList<>();
    private final List<Cache> caches = new ArrayList<>();
    private final List<Lease> leases = new ArrayList<>();
    private final Queue<String> problems = new ConcurrentLinkedQueue<>();
    private final Map<String, Integer> counts = new ConcurrentSkipListMap<>();
    private final AtomicInteger leaders = new AtomicInteger();
    /** For each key space, the hash codes of the mod revisions that its caches have shown. */
    private final Map<String, Set<Integer>> cachedStates = new ConcurrentHashMap<>();

    private final CountDownLatch stopped = new CountDownLatch(1);

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS) // every step has its own limit
    void clientAgreesWithTheModel() throws Exception {
        String given = System.getProperty("seed", "");
        long seed = given.matches("-?\\d+") ? Long.parseLong(given) : System.nanoTime();
        System.out.println("seed " + seed);
        try (ModelCluster cluster = new ModelCluster(Boolean.getBoolean("model.etcd"))) {
            new AuthAdmin(cluster.members().get(0).url).enable();
            try (RemoteClient root = cluster.connect("root", false);
                    RemoteClient app = cluster.connect("app", true)) {
                root.put("lock/settings", "");
                root.put("latch/eu/1", "");
                MetaStoreClient hurried = app.withTimeout(Duration.ofSeconds(1));
                run(
                        new Random(seed),
                        random -> history.write(random, random.nextInt(3) == 0 ? hurried : root, root),
                        random -> injectFault(random, cluster, root),
                        random -> changeWatches(random, app),
                        random -> useLease(random, app, root),
                        random -> useLock(random, app),
                        random -> useLock(random, app),
                        random -> useLatch(random, app),
                        random -> useLatch(random, app));
                leases.forEach(Lease::close);
                awaitAgreement(root);
            } finally {
                caches.forEach(cache -> cache.recipe.close());
                System.out.println(counts);
            }
        }
        assertThat(problems).as("problems with seed %d", seed).isEmpty();
        SecretScanner.assertNothingFound();
    }

    /** Repeats each step on its own thread. A slow machine gets more time, until each kind of check has run. */
    private void run(Random seeds, Step... steps) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<?>> loops = new ArrayList<>();
            for (Step step : steps) {
                Random random = new Random(seeds.nextLong());
                loops.add(threads.submit(() -> repeat(step, random)));
            }
            stopped.await(Integer.getInteger("model.seconds", 10), TimeUnit.SECONDS);
            for (long i = 0; i < SETTLE_TIMEOUT.toSeconds() && !hasCheckedAllKinds(); i++) {
                pause(1000);
            }
            stopped.countDown();
            for (Future<?> loop : loops) {
                loop.get(SETTLE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
            assertThat(hasCheckedAllKinds()).as(counts.toString()).isTrue();
        } finally {
            threads.shutdownNow();
        }
    }

    private boolean hasCheckedAllKinds() {
        return history.committed > 1
                && counts.keySet().containsAll(List.of("lease checks", "lock checks", "latch checks", "caches"));
    }

    private Void repeat(Step step, Random random) throws Exception {
        try {
            while (stopped.getCount() > 0) {
                try {
                    step.run(random);
                } catch (MetaStoreException failure) {
                    assertThat(failure.reason())
                            .as("the reason of %s", failure)
                            .isIn(MetaStoreException.Reason.UNAVAILABLE, MetaStoreException.Reason.LEASE_NOT_FOUND);
                    count("calls that failed");
                }
            }
            return null;
        } finally {
            stopped.countDown();
        }
    }

    private void injectFault(Random random, ModelCluster cluster, MetaStoreClient root) throws Exception {
        pause(random.nextInt(2000));
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        ModelCluster.Member member = cluster.members().get(random.nextInt(3));
        count("fault " + fault);
        switch (fault) {
            case CUT -> {
                for (ModelCluster.Member each : cluster.members()) {
                    each.clientLink.disconnect();
                }
            }
            case SILENCE -> member.clientLink.mute();
            case COMPACT -> {
                long revision = history.committed - List.of(0, 30, 200).get(random.nextInt(3));
                if (revision > history.compacted) {
                    history.compacted = revision;
                    root.async().compact(revision);
                }
            }
            case ADD_ROLE -> changeAuth(member, "role/add", "{'name':'role" + random.nextLong() + "'}");
            case REVOKE_TOKENS ->
                changeAuth(member, "user/changepw", "{'name':'app','password':'" + AuthAdmin.PASSWORD + "'}");
            case RESTART -> member.restart();
        }
    }

    private void changeAuth(ModelCluster.Member member, String route, String json) throws InterruptedException {
        try {
            new AuthAdmin(member.url).logIn().post(route, json);
        } catch (IOException unavailable) {
            count("auth changes that failed");
        }
    }

    private void changeWatches(Random random, MetaStoreClient client) {
        pause(random.nextInt(60) == 0 ? 3000 : random.nextInt(60));
        openWatches.removeIf(ModelWatch::hasFailed);
        ModelWatch watch = new ModelWatch(random, client, history, listenerDelay(random));
        watches.add(watch);
        openWatches.add(watch);
        count("watches");
        if (openWatches.size() > 80 || random.nextInt(8) == 0) {
            // The oldest ones stay, to live through many faults.
            openWatches
                    .remove(openWatches.size() - 1 - random.nextInt(Math.min(openWatches.size(), 40)))
                    .close();
        }
        if (random.nextInt(10) == 0) {
            caches.add(new Cache(random, client));
        }
        if (caches.size() > 10) {
            caches.remove(5 + random.nextInt(6)).recipe.close();
        }
    }

    /** The key of a lease exists for as long as the client calls the lease alive. */
    private void useLease(Random random, MetaStoreClient client, MetaStoreClient root) {
        pause(random.nextInt(200));
        Lease granted = client.grantLease(TTL).keepAlive();
        try {
            client.put("leases/" + granted.id(), SecretScanner.VALUE, granted);
        } catch (MetaStoreException failure) {
            granted.close();
            throw failure;
        }
        leases.add(granted);
        if (leases.size() > 40) {
            leases.remove(random.nextInt(leases.size())).close();
        }
        List<String> keys = root.scan("leases/").stream().map(KeyValue::key).toList();
        for (Lease lease : leases) {
            if (!keys.contains("leases/" + lease.id()) && lease.isAlive()) {
                problems.add("lease " + lease.id() + " is called alive, but its key is gone");
            }
        }
        count("lease checks");
    }

    /** Fencing tokens grow, and nobody else writes between two guarded writes of one holder. */
    private void useLock(Random random, MetaStoreClient client) throws InterruptedException {
        Optional<Lock> acquired = client.withLockTtl(TTL).tryLock("lock", Duration.ofSeconds(2));
        if (acquired.isEmpty()) {
            return;
        }
        try (Lock lock = acquired.get()) {
            long token = lock.fencingToken();
            Txn claim = Txn.when(lock.guard()).then(Op.get("owner"), Op.put("owner", String.valueOf(token)));
            TxnResult first = client.commit(claim);
            pause(random.nextInt(200));
            TxnResult second = client.commit(claim);
            if (second.succeeded()) {
                assertThat(first.succeeded()).as("a lost lock stays lost").isTrue();
                assertThat(ownerIn(first)).isLessThan(token);
                assertThat(ownerIn(second)).isEqualTo(token);
                count("lock checks");
            }
        }
    }

    /** The lease of a latch that is closed lasts until its listener has stopped, so no successor can start before. */
    private void useLatch(Random random, MetaStoreClient client) throws InterruptedException {
        CountDownLatch elected = new CountDownLatch(1);
        int stopMillis = random.nextBoolean() ? 2500 : 0;
        LeaderLatch latch = LeaderLatch.start(client.withLockTtl(LATCH_TTL), "latch", "", new LeaderLatch.Listener() {
            @Override
            public void onElected(Leadership leadership) {
                if (leaders.incrementAndGet() > 1) {
                    problems.add("two leaders work at once");
                }
                elected.countDown();
            }

            @Override
            public void onLost() {
                pause(stopMillis);
                leaders.decrementAndGet();
                count("latch checks");
            }
        });
        try (latch) {
            while (stopped.getCount() > 0 && !elected.await(100, TimeUnit.MILLISECONDS)) {
                assertThat(latch.whenClosed()).isNotDone();
            }
        }
        latch.whenClosed().join();
    }

    private static long ownerIn(TxnResult result) {
        return result.get("owner").map(owner -> Long.parseLong(owner.value())).orElse(0L);
    }

    private void awaitAgreement(MetaStoreClient root) throws InterruptedException {
        long deadline = System.nanoTime() + SETTLE_TIMEOUT.toNanos();
        while (problemsOf(openWatches, root).findAny().isPresent() && System.nanoTime() - deadline < 0) {
            Thread.sleep(200);
        }
        // A cache that has settled is briefly not current whenever its client reconnects.
        List<String> found;
        while (!(found = problemsOf(watches, root).toList()).isEmpty() && System.nanoTime() - deadline < 0) {
            Thread.sleep(200);
        }
        problems.addAll(found);
        cachedStates.forEach((space, shown) -> {
            if (!history.states(space).containsAll(shown)) {
                problems.add("a cache of " + space + " showed a state that no revision has");
            }
        });
        counts.put("events", watches.stream().mapToInt(ModelWatch::eventCount).sum());
        counts.put("writes", history.startedWrites);
    }

    private Stream<String> problemsOf(List<ModelWatch> checked, MetaStoreClient root) {
        Stream<String> leftovers = Stream.of("leases/", "lock/", "latch/")
                .flatMap(prefix -> root.scan(prefix).stream())
                .filter(entry -> entry.leaseId() != 0)
                .map(entry -> "the key " + entry.key() + " outlives its closed lease");
        return Stream.concat(
                leftovers,
                Stream.concat(
                                checked.stream().map(ModelWatch::problem),
                                caches.stream().map(Cache::problem))
                        .flatMap(Optional::stream));
    }

    /** A listener is quick, slow, or stalls now and then. */
    private Runnable listenerDelay(Random parent) {
        Random random = new Random(parent.nextLong());
        int kind = random.nextInt(5);
        return () -> {
            if (kind == 0) {
                pause(random.nextInt(40));
            } else if (kind == 1 && random.nextInt(100) == 0) {
                pause(random.nextInt(15_000));
            }
        };
    }

    private void pause(long millis) {
        var unused = Uninterruptibles.awaitUninterruptibly(stopped, millis, TimeUnit.MILLISECONDS);
    }

    private void count(String name) {
        counts.merge(name, 1, Integer::sum);
    }

    private final class Cache {
        private final Map<String, Long> reported = new ConcurrentHashMap<>();
        private final Map<String, Long> newest = new ConcurrentHashMap<>();
        private final String space;
        private final PrefixCache recipe;

        Cache(Random random, MetaStoreClient client) {
            count("caches");
            space = ModelHistory.SPACES.get(random.nextInt(ModelHistory.SPACES.size()));
            Runnable delay = listenerDelay(random);
            CompletableFuture<PrefixCache> started = new CompletableFuture<>();
            recipe = PrefixCache.start(client, space, event -> {
                cachedStates
                        .computeIfAbsent(space, first -> ConcurrentHashMap.newKeySet())
                        .add(modRevisionsIn(started.join()).hashCode());
                Long before = newest.put(event.key(), event.revision());
                if (before != null && before >= event.revision()) {
                    problems.add("a cache repeated an event or went back: " + event);
                }
                reported.compute(event.key(), (key, old) -> event.isDelete() ? null : event.revision());
                delay.run();
            });
            started.complete(recipe);
        }

        private static Map<String, Long> modRevisionsIn(PrefixCache cache) {
            Map<String, Long> held = new HashMap<>();
            cache.entries().forEach(entry -> held.put(entry.key(), entry.modRevision()));
            return held;
        }

        Optional<String> problem() {
            Map<String, Long> wanted = history.modRevisions(space);
            Map<String, Long> held = modRevisionsIn(recipe);
            return held.equals(wanted) && reported.equals(wanted) && recipe.isCurrent()
                    ? Optional.empty()
                    : Optional.of("cache %s: entries right %b, events right %b, current %b"
                            .formatted(space, held.equals(wanted), reported.equals(wanted), recipe.isCurrent()));
        }
    }
}
