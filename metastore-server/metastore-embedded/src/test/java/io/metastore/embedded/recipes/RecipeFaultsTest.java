package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.post;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs all recipes, in process and remotely, through every fault in a seeded order. {@code -Drecipes.rounds=N} repeats the
 * faults.
 */
@Isolated("counts threads")
@Tag("long")
class RecipeFaultsTest {
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int ROUNDS = Integer.getInteger("recipes.rounds", 1);

    private final Random random = new Random(SEED);
    private final List<Participant> participants = new CopyOnWriteArrayList<>();
    private final Map<Long, Long> tokensByRevision = new ConcurrentSkipListMap<>();
    private final AtomicInteger fencedWrites = new AtomicInteger();
    private TestCluster cluster;
    private MetaStoreClient store;

    private enum Fault {
        PARTITION_HOLDER,
        PARTITION_RAFT_LEADER,
        KILL_ONE,
        KILL_ALL,
        EXPIRE_LEASES
    }

    @Test
    @Timeout(600)
    void recipesRecoverAndLeakNothing() throws Exception {
        System.out.println("seed " + SEED);
        Set<Thread> before = clientThreads();
        try (TestCluster started = TestCluster.builder()
                        .members(3)
                        .flags("--election-timeout=500", "--heartbeat-interval=50")
                        .start();
                RemoteClient remote = MetaStore.connect(started.clientEndpoints())) {
            cluster = started;
            store = cluster.client().withTimeout(Duration.ofSeconds(2));
            cluster.members().forEach(member -> participants.add(new Participant(member.name(), member.client())));
            participants.add(new Participant("remote", remote));
            runFaults();
            participants.forEach(Participant::close);

            eventually(
                    "no watch is left",
                    () -> cluster.members().stream().allMatch(member -> Checks.watchers(member) == 0));
            eventually(
                    "no lease is left",
                    () -> !post(cluster.leader().clientEndpoint(), "lease/leases", "{}")
                            .contains("leases"));
        }
        eventually("no thread is left", () -> before.containsAll(clientThreads()));
        assertThat(List.copyOf(tokensByRevision.values())).isSorted();
        assertThat(Set.copyOf(tokensByRevision.values())).hasSizeGreaterThan(1);
        assertThat(fencedWrites).hasPositiveValue();
        for (Participant participant : participants) {
            assertThat(String.join("", participant.transitions)).matches("(EL)*");
            assertThat(participant.observedTokens).isSorted().doesNotHaveDuplicates();
        }
    }

    private void runFaults() throws Exception {
        ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
        try {
            writer.scheduleWithFixedDelay(this::writeAsEveryLeaderEver, 0, 50, TimeUnit.MILLISECONDS);
            awaitRecovery("start");
            List<Fault> faults = Arrays.asList(Fault.values());
            for (int round = 0; round < ROUNDS; round++) {
                Collections.shuffle(faults, random);
                for (Fault fault : faults) {
                    inject(fault);
                    changeAndCompact();
                    cluster.members().stream()
                            .filter(member -> !member.isRunning())
                            .forEach(TestMember::restart);
                    cluster.heal();
                    awaitRecovery(fault.name());
                }
            }
        } finally {
            writer.shutdownNow();
        }
    }

    private void writeAsEveryLeaderEver() {
        participants.stream()
                .flatMap(participant -> participant.terms.stream())
                .forEach(term -> store.async()
                        .commit(Txn.when(term.guard()).then(Op.put("guarded", "")))
                        .thenAccept(result -> {
                            if (result.succeeded()) {
                                tokensByRevision.put(result.revision(), term.fencingToken());
                            } else {
                                fencedWrites.incrementAndGet();
                            }
                        }));
    }

    private void inject(Fault fault) throws Exception {
        TestMember any = cluster.members().get(random.nextInt(3));
        switch (fault) {
            case PARTITION_HOLDER -> {
                TestMember holder = cluster.members().stream()
                        .filter(member -> hostedBy(member).latch.leadership().isPresent())
                        .findAny()
                        .orElse(any);
                Participant isolated = hostedBy(holder);
                cluster.partition(holder);
                eventually(
                        "the isolated leases expire",
                        () -> store.get(isolated.key).isEmpty()
                                && !store.leader(Participant.ELECTION).equals(Optional.of(holder.name())));
                assertThat(isolated.latch.leadership()).isEmpty();
                assertThat(isolated.registration.isRegistered()).isFalse();
            }
            case PARTITION_RAFT_LEADER -> cluster.partition(cluster.leader());
            case KILL_ONE -> any.kill();
            case KILL_ALL -> {
                cluster.members().forEach(TestMember::kill);
                cluster.members().stream().filter(member -> !member.equals(any)).forEach(TestMember::restart);
            }
            case EXPIRE_LEASES -> eventually("all leases are revoked", this::expireLeases);
        }
    }

    private boolean expireLeases() {
        try {
            store.scan("").stream()
                    .mapToLong(KeyValue::leaseId)
                    .filter(id -> id != 0)
                    .forEach(cluster::expireLease);
            return true;
        } catch (IllegalArgumentException expiredMeanwhile) {
            return false;
        }
    }

    private Participant hostedBy(TestMember member) {
        return participants.get(cluster.members().indexOf(member));
    }

    private void changeAndCompact() throws Exception {
        cluster.leader();
        for (int i = 0; i < 20; i++) {
            String key = Participant.PREFIX + random.nextInt(10);
            Txn change = Txn.of(random.nextBoolean() ? Op.delete(key) : Op.put(key, "v" + i));
            eventually("the majority takes writes", () -> store.commit(change).succeeded());
        }
        cluster.compact();
    }

    private void awaitRecovery(String fault) throws Exception {
        eventually(
                "registrations return after " + fault,
                () -> participants.stream()
                        .allMatch(participant -> participant.registration.isRegistered()
                                && store.get(participant.key).isPresent()));
        eventually("caches equal the store after " + fault, () -> {
            List<KeyValue> stored = store.scan(Participant.PREFIX).stream().toList();
            return participants.stream()
                    .allMatch(participant -> participant.cache.entries().equals(stored)
                            && List.copyOf(participant.replayed.values()).equals(stored));
        });
        eventually(
                "all latches campaign after " + fault,
                () -> store.scan(Participant.ELECTION + "/").count() == participants.size());
        eventually("one leader writes and is observed after " + fault, () -> {
            List<Long> tokens = participants.stream()
                    .flatMap(participant -> participant.latch.leadership().stream())
                    .map(Leadership::fencingToken)
                    .toList();
            return tokens.size() == 1
                    && tokensByRevision.containsValue(tokens.get(0))
                    && participants.stream()
                            .allMatch(participant -> participant
                                    .observer
                                    .leader()
                                    .filter(leader -> tokens.contains(leader.fencingToken()))
                                    .isPresent());
        });
    }

    private static void eventually(String expectation, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(45);
        MetaStoreException last = null;
        while (System.nanoTime() - deadline < 0) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (MetaStoreException duringAnElection) {
                last = duringAnElection;
            }
            Thread.sleep(20);
        }
        throw new AssertionError("seed " + SEED + ": expected that " + expectation, last);
    }

    private static Set<Thread> clientThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("metastore-(client|recipe).*"))
                .collect(Collectors.toSet());
    }
}
