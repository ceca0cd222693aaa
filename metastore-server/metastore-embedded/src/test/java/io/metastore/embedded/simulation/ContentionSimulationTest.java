package io.metastore.embedded.simulation;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.calls.ClientRuntime;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Searches for a history in which contending transactions make no progress, or cost too much, once the faults have stopped. The seed
 * chooses the faults, the latencies and the keys, and the threads their order. All durations are those of a {@link SimulatedClock}.
 * Options: {@code -Dseed} and {@code -Dcontention.seeds}.
 */
@Tag("long")
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class ContentionSimulationTest {
    private static final int CALLERS = 6;
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);
    private static final TxnRequest UNRELATED_WRITE = TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("unrelated"))))
            .build();

    private final SimulatedStore store = new SimulatedStore();
    private final SimulatedClock clock = new SimulatedClock();
    private final ClientRuntime runtime = new ClientRuntime(clock::sleep, clock::nanoTime);
    private final ExecutorService threads = Executors.newThreadPerTaskExecutor(clock::newThread);
    private final AtomicInteger writes = new AtomicInteger();

    /** The mean time that a write takes to reach the store. */
    private volatile Duration writeLatency = Duration.ofMillis(1);

    private volatile int unrelatedWritesPerWrite;

    private interface Caller {
        void run(int index) throws Exception;
    }

    static LongStream seeds() {
        long first = Long.getLong("seed", 7);
        return LongStream.range(first, first + Integer.getInteger("contention.seeds", 1));
    }

    @AfterEach
    void close() {
        threads.shutdownNow();
        runtime.close();
        clock.close();
        store.close();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noCallIsOvertakenWithoutBound(long seed) throws Exception {
        int mostOvertaken = mostOvertaken(clientsAfterFaults(seed, 3), 1000);

        System.out.println("seed " + seed + ", most overtaken " + mostOvertaken);
        assertThat(mostOvertaken).isLessThan(40 * CALLERS);
    }

    /** To a client, unrelated writes look like the failed commits of a crowd. Each race is random, so a rare round exceeds the bound. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noCallIsOvertakenWithoutBoundOnABusyStore(long seed) throws Exception {
        List<MetaStoreClient> clients = clientsAfterFaults(seed, 3);
        unrelatedWritesPerWrite = 8;

        int[] rounds = new int[5];
        for (int round = 0; round < rounds.length; round++) {
            rounds[round] = mostOvertaken(clients, 500);
        }

        Arrays.sort(rounds);
        System.out.println("seed " + seed + ", most overtaken on a busy store " + Arrays.toString(rounds));
        assertThat(rounds[rounds.length / 2]).isLessThan(40 * CALLERS);
        assertThat(rounds[rounds.length - 1]).isLessThan(80 * CALLERS);
    }

    /** Returns the most commits that one call has waited for, while all callers write one key. */
    private int mostOvertaken(List<MetaStoreClient> clients, int total) throws Exception {
        AtomicInteger commits = new AtomicInteger();
        AtomicInteger mostOvertaken = new AtomicInteger();
        inParallel(CALLERS, caller -> {
            while (commits.get() < total) {
                int before = commits.get();
                clients.get(caller % clients.size()).transact(tx -> add(tx, "hot", 1));
                mostOvertaken.accumulateAndGet(commits.getAndIncrement() - before, Math::max);
            }
        });
        return mostOvertaken.get();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void unrelatedWritesDelayALoserOnlyWithinABound(long seed) throws Exception {
        List<MetaStoreClient> clients = clientsAfterFaults(seed, 2);
        int losses = 60;
        AtomicInteger runs = new AtomicInteger();
        long start = clock.nanoTime();

        inParallel(
                1,
                _ -> clients.getFirst().transact(tx -> {
                    add(tx, "hot", 1);
                    if (runs.incrementAndGet() <= losses) {
                        elsewhere(() -> clients.getLast().transact(rival -> add(rival, "hot", 1)));
                        IntStream.range(0, 20).forEach(_ -> store.handle(UNRELATED_WRITE));
                    }
                    return true;
                }));

        // A commit takes a write's latency and a response's.
        long commitsPerLoss = (clock.nanoTime() - start) / (2 * writeLatency.toNanos()) / losses;
        System.out.println("seed " + seed + ", commits per loss " + commitsPerLoss);
        assertThat(commitsPerLoss).isLessThan(20);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void crowdOnOneKeyNeedsFewWritesPerCommit(long seed) throws Exception {
        List<MetaStoreClient> clients = clientsAfterFaults(seed, 60);
        int commits = 300;
        AtomicInteger left = new AtomicInteger(commits);
        writes.set(0);

        inParallel(clients.size(), caller -> {
            while (left.getAndDecrement() > 0) {
                clients.get(caller).transact(tx -> add(tx, "hot", 1));
            }
        });

        System.out.println("seed " + seed + ", writes " + writes);
        assertThat(writes).hasValueLessThan(7 * commits);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void transactionThatKeepsLosingFailsAlone(long seed) throws Exception {
        List<MetaStoreClient> clients = clientsAfterFaults(seed, 2);
        MetaStoreClient client = clients.getFirst();
        AtomicInteger losses = new AtomicInteger();
        AtomicInteger mostLossesInOneCall = new AtomicInteger();

        Future<?> loser = threads.submit(() -> assertRejected(
                Reason.UNAVAILABLE,
                () -> client.withTimeout(SHORT_TIMEOUT).transact(tx -> {
                    add(tx, "shared", tx.getLong("rate"));
                    elsewhere(() -> clients.getLast().transact(rival -> add(rival, "rate", 1)));
                    return losses.incrementAndGet();
                })));
        inParallel(3, caller -> {
            while (!loser.isDone()) {
                int before = losses.get();
                client.transact(tx -> add(tx, "shared", 1));
                mostLossesInOneCall.accumulateAndGet(losses.get() - before, Math::max);
            }
        });

        loser.get();
        System.out.println("seed " + seed + ", losses " + losses + ", in one call " + mostLossesInOneCall);
        assertThat(mostLossesInOneCall).hasValueLessThan(losses.get() / 2);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void backlogThatOutlastsTheTimeoutIsWorkedOff(long seed) throws Exception {
        MetaStoreClient client = clientsAfterFaults(seed, 1).getFirst().withTimeout(SHORT_TIMEOUT);
        int accounts = 8;
        Random random = new Random(seed);
        writeLatency = Duration.ofMillis(40);

        inParallel(200, caller -> {
            int from = random.nextInt(accounts);
            int to = (from + random.nextInt(1, accounts)) % accounts;
            client.transact(tx -> add(tx, "account" + from, -1) + add(tx, "account" + to, 1));
        });

        assertThat(client.<Long>transact(tx -> IntStream.range(0, accounts)
                        .mapToLong(account -> tx.getLong("account" + account))
                        .sum()))
                .isZero();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void waitBehindABlockedFunctionEndsWhileOthersCommit(long seed) throws Exception {
        MetaStoreClient client = clientsAfterFaults(seed, 1).getFirst();
        MetaStoreClient impatient = client.withTimeout(Duration.ofMillis(200));
        Runnable rival = () -> impatient.transact(tx -> add(tx, "blocked", 1));
        AtomicInteger runs = new AtomicInteger();
        AtomicBoolean hasEnded = new AtomicBoolean();

        inParallel(4, caller -> {
            if (caller == 0) {
                client.transact(tx -> {
                    add(tx, "blocked", 1);
                    // The first run loses. The second has the turn, and waits for a call that needs it.
                    boolean isFirst = runs.incrementAndGet() == 1;
                    elsewhere(isFirst ? rival : () -> assertRejected(Reason.UNAVAILABLE, rival::run));
                    return isFirst;
                });
                hasEnded.set(true);
            }
            for (int i = 0; i < 1000 && !hasEnded.get(); i++) {
                client.transact(tx -> add(tx, "hot", 1));
            }
            assertThat(hasEnded).isTrue();
        });
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void readerOfKeysDoesNotStarveBehindItsOwnClient(long seed) throws Exception {
        Random random = new Random(seed);
        assertReaderCommits(
                seed,
                tx -> tx.put("report", tx.getLong("account/0") + tx.getLong("account/1")),
                tx -> add(tx, "account/" + random.nextInt(2), 1));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void readerOfAPrefixDoesNotStarveBehindNewKeysOfItsOwnClient(long seed) throws Exception {
        AtomicInteger orders = new AtomicInteger();
        assertReaderCommits(
                seed,
                tx -> tx.require(
                        Condition.absent("report/" + tx.getPrefix("order/").size())),
                tx -> tx.put("order/" + orders.incrementAndGet(), "new"));
    }

    /** The reader takes so long that some writer would commit during each of its runs. */
    private void assertReaderCommits(long seed, Consumer<Transaction> read, Consumer<Transaction> write)
            throws Exception {
        MetaStoreClient client = clientsAfterFaults(seed, 1).getFirst();
        AtomicBoolean hasEnded = new AtomicBoolean();
        AtomicInteger runs = new AtomicInteger();
        int reports = 5;

        inParallel(CALLERS, caller -> {
            while (caller > 0 && !hasEnded.get()) {
                client.transact(tx -> {
                    write.accept(tx);
                    return true;
                });
                clock.sleep(Duration.ofMillis(10));
            }
            try {
                for (int i = 0; caller == 0 && i < reports; i++) {
                    client.transact(tx -> {
                        assertThat(runs.incrementAndGet()).isLessThan(5 * reports);
                        read.accept(tx);
                        clock.sleep(Duration.ofMillis(50));
                        return true;
                    });
                }
            } finally {
                hasEnded.set(true);
            }
        });

        System.out.println("seed " + seed + ", runs of the reader " + runs);
    }

    /** Each caller loses its first run. In the second, it has its turns and waits until all others have theirs. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void readersOfOneSettingStayParallel(long seed) throws Exception {
        List<MetaStoreClient> clients = clientsAfterFaults(seed, 2);
        CountDownLatch firstRuns = new CountDownLatch(CALLERS);
        CountDownLatch secondRuns = new CountDownLatch(CALLERS);

        inParallel(CALLERS, caller -> {
            AtomicInteger runs = new AtomicInteger();
            clients.getFirst().transact(tx -> {
                add(
                        tx,
                        "key" + caller,
                        tx.getLong("rate") + tx.getPrefix("settings/").size());
                if (runs.incrementAndGet() == 1) {
                    elsewhere(() -> clients.getLast().transact(rival -> add(rival, "key" + caller, 1)));
                }
                CountDownLatch all = runs.get() == 1 ? firstRuns : secondRuns;
                all.countDown();
                assertThat(Uninterruptibles.awaitUninterruptibly(all, 1, TimeUnit.MINUTES))
                        .isTrue();
                return true;
            });
        });
    }

    /** For a user with few permissions, the creation of a marker checks all earlier ones. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void burstCreatesALimitedNumberOfMarkers(long seed) throws Exception {
        MetaStoreClient client = clientsAfterFaults(seed, 1).getFirst();
        writeLatency = Duration.ofMillis(200);

        inParallel(1000, caller -> client.transact(tx -> add(tx, "key" + caller, 1)));

        // The faults may have left a few.
        assertThat(store.all().stream()
                        .filter(entry -> Reserved.isMarker(entry.getKey()))
                        .count())
                .isBetween(1L, 520L);
    }

    /** Returns clients whose calls have met faults, and have all ended since. */
    private List<MetaStoreClient> clientsAfterFaults(long seed, int count) throws Exception {
        Random random = new Random(seed);
        FaultyNetwork network = new FaultyNetwork(random, 20, (method, request) -> handle(request, random), () -> {});
        List<MetaStoreClient> clients = Stream.generate(() -> network.connect(runtime, null))
                .limit(count)
                .toList();
        inParallel(count, caller -> {
            if (commits(clients.get(caller), "faulty")) {
                network.heal();
            }
        });
        network.heal();
        inParallel(count, caller -> await(() -> commits(clients.get(caller), "healed" + caller)));
        return clients;
    }

    private static boolean commits(MetaStoreClient client, String key) {
        try {
            return client.transact(tx -> add(tx, key, 1)) > 0;
        } catch (MetaStoreException injected) {
            return false;
        }
    }

    private Object handle(Object request, Random random) {
        if (request instanceof TxnRequest) {
            writes.incrementAndGet();
            travel(writeLatency, random);
            IntStream.range(0, unrelatedWritesPerWrite).forEach(_ -> store.handle(UNRELATED_WRITE));
        }
        Object response = store.handle(request);
        travel(Duration.ofMillis(1), random);
        return response;
    }

    private void travel(Duration mean, Random random) {
        clock.sleep(Duration.ofNanos(random.nextLong(2 * mean.toNanos())));
    }

    private static long add(Transaction tx, String key, long delta) {
        long sum = tx.getLong(key) + delta;
        tx.put(key, sum);
        return sum;
    }

    /** Writes beside a transaction's function, whose own thread may not. */
    private void elsewhere(Runnable write) {
        CompletableFuture.runAsync(write, threads).join();
    }

    /** Fails if a caller throws. A thread of the clock starts the callers, so that they start at the same time. */
    private void inParallel(int callers, Caller caller) throws Exception {
        List<Callable<Integer>> calls = IntStream.range(0, callers)
                .<Callable<Integer>>mapToObj(index -> () -> {
                    caller.run(index);
                    return index;
                })
                .toList();
        for (Future<Integer> call :
                threads.submit(() -> threads.invokeAll(calls)).get()) {
            call.get();
        }
    }
}
