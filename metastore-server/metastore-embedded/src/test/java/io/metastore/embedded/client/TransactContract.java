package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.recipes.WorkQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

abstract class TransactContract {
    private static final Duration LONG = Duration.ofHours(1);

    private final Backend backend;
    private final MetaStoreClient client;

    TransactContract(Backend backend) {
        this.backend = backend;
        this.client = backend.client();
    }

    @Test
    void runSeesOneRevisionAndItsOwnWrites() {
        client.commit(Txn.of(Op.put("a/1", "1"), Op.put("a/2", "2")));
        List<Long> sums = new ArrayList<>();

        List<String> keys = client.transact(tx -> {
            long first = tx.getLong("a/1");
            if (sums.isEmpty()) {
                Checks.elsewhere(() -> client.commit(Txn.of(Op.put("a/1", "10"), Op.put("a/2", "20"))));
            }
            sums.add(first + tx.getLong("a/2"));
            tx.put("a/3", sums.get(sums.size() - 1));
            tx.delete("a/1");
            assertThat(tx.get("a/1")).isEmpty();
            return tx.getPrefix("a/").stream()
                    .map(entry -> entry.key() + "=" + entry.value())
                    .toList();
        });

        assertThat(sums).containsExactly(3L, 30L);
        assertThat(keys).containsExactly("a/2=20", "a/3=30");
        assertThat(client.scan("")).extracting(KeyValue::key).containsExactly("a/2", "a/3");
    }

    @Test
    void everyChangeOfAPrefixIsAConflictAndCompactionRepeatsTheRun() {
        client.put("a/1", "");
        List<Runnable> interference = new ArrayList<>(List.of(
                () -> client.put("a/2", ""),
                () -> client.delete("a/1"),
                () -> client.put("a/2", "changed"),
                () -> client.put("absent", ""),
                () -> client.put("unrelated", "")));
        int left = client.transact(tx -> {
            tx.getPrefix("a/");
            tx.get("absent");
            Checks.elsewhere(interference.remove(0));
            tx.put("result", "");
            return interference.size();
        });
        assertThat(left).isZero();

        AtomicInteger attempts = new AtomicInteger();
        client.transact(tx -> {
            tx.get("a/1");
            if (attempts.incrementAndGet() == 1) {
                Checks.elsewhere(() -> client.compact(client.put("unrelated", "")));
            }
            return tx.get("a/2");
        });
        assertThat(attempts).hasValue(2);
    }

    @Test
    void failedFunctionOrConditionWritesNothing() throws Exception {
        client.put("text", "not a number");
        AtomicReference<Transaction> leaked = new AtomicReference<>();
        assertThatThrownBy(() -> client.transact(tx -> {
                    leaked.set(tx);
                    tx.put("k", "v");
                    throw new ArithmeticException("mine");
                }))
                .hasMessage("mine");
        assertThatThrownBy(() -> leaked.get().put("k", "v")).isInstanceOf(IllegalStateException.class);
        assertRejected(Reason.INVALID_REQUEST, () -> Counter.on(client, "text").increment());

        Lock lock = client.lock("job");
        Function<Transaction, Boolean> guarded = tx -> {
            tx.require(lock.guard());
            tx.put("owner", "me", lock.lease());
            return true;
        };
        assertThat(client.transact(guarded)).isTrue();
        lock.close();
        assertRejected(Reason.CONDITION_FAILED, () -> client.transact(guarded));
        assertThat(client.scan("")).extracting(KeyValue::key).containsExactly("text");
    }

    @Test
    void conditionsCompareRangesAndLeases() {
        Lease lease = client.grantLease(LONG);
        long first = client.put("k/b", "2", lease);
        long second = client.put("k/a", "5");
        client.commit(Txn.of(Op.replace("k/b", "3")));

        assertThat(List.of(
                        Condition.valueLessThan("k/b", "4"),
                        Condition.valueGreaterThan("k/", "2").forPrefix(),
                        Condition.versionGreaterThan("k/b", 1),
                        Condition.versionLessThan("k/a", 2).forRangeTo("k/b"),
                        Condition.createdBefore("k/b", second),
                        Condition.createdAfter("k/a", first),
                        Condition.modifiedAfter("k/b", second),
                        Condition.leaseIs("k/b", lease.id()),
                        Condition.absent("none/").forPrefix()))
                .allMatch(this::holds);
        assertThat(List.of(
                        Condition.valueLessThan("k/", "4").forPrefix(),
                        Condition.versionLessThan("k/a", 2).forRangeTo("k/c"),
                        Condition.modifiedBefore("k/b", second),
                        Condition.leaseIs("k/a", lease.id()),
                        Condition.absent("k/").forPrefix()))
                .noneMatch(this::holds);
        assertThat(client.read(Query.prefix("k/").oldest(5)))
                .extracting(KeyValue::key)
                .containsExactly("k/b", "k/a");
        assertThat(client.read(Query.prefix("k/").newest(1)))
                .extracting(KeyValue::key)
                .containsExactly("k/a");
        assertThat(Txn.when(Condition.valueIs("k", "secret"))
                        .then(Op.put("k", "secret"))
                        .toString())
                .contains("k VALUE EQUAL (6 bytes)", "PUT k (6 bytes)")
                .doesNotContain("secret");
    }

    private boolean holds(Condition condition) {
        return client.commit(Txn.when(condition)).succeeded();
    }

    @Test
    void writeThatBypassesTheTransactionThrowsAndNamesTheRightCall() {
        WorkQueue queue = WorkQueue.on(client, "q/");
        Counter counter = Counter.on(client, "n");
        Map<String, Runnable> calls = Map.of(
                "queue.add(tx", () -> queue.add("job"),
                "counter.increment(tx)", counter::increment,
                "call tx.put", () -> client.async().put("k", "v"),
                "tx.delete", () -> client.delete("k"),
                "tx.apply", () -> client.putIfAbsent("k", "v"),
                "outer transaction", () -> client.transact(counter::increment));

        calls.forEach((advice, call) -> assertThatThrownBy(() -> client.transact(tx -> {
                    tx.get("k");
                    call.run();
                    return true;
                }))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(advice));

        assertThat(client.scan("")).isEmpty();
        assertThat(client.<Long>transact(tx ->
                        counter.get() + client.count(Query.prefix("q/")) + counter.add(tx, 5) + counter.increment(tx)))
                .isEqualTo(11);
        assertThat(counter.increment()).isEqualTo(7);
    }

    @Test
    void prefixWithAKeyThatIsNotTextIsRejectedByName() throws Exception {
        Checks.putBytes(backend.endpoint(), "stock/\u0080");

        assertThatThrownBy(() -> client.transact(tx -> tx.getPrefix("stock/")))
                .isInstanceOf(RejectedException.class)
                .hasMessageEndingWith("stock/\\200");
        assertThatThrownBy(() -> client.commit(Txn.of(Op.getPrefix("stock/"))).getPrefix("stock/"))
                .hasMessageEndingWith("stock/\\200");
    }

    @Test
    void largestTransactionsCommit() {
        int written = client.transact(tx -> {
            tx.getPrefix("none/");
            IntStream.range(0, 127).forEach(i -> tx.put("k" + i, ""));
            return 127;
        });
        long found = client.transact(tx -> {
            tx.require(Condition.exists("k0"));
            long present = IntStream.range(0, 140)
                    .filter(i -> tx.get("k" + i).isPresent())
                    .count();
            Checks.elsewhere(() -> client.put("unrelated", ""));
            return present;
        });

        assertThat(found).isEqualTo(written);
    }

    @Test
    void wholeStoreHasNoMarkersButTheBinaryKeysAfterThem() throws Exception {
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        client.watchPrefix("", events::add);

        Counter.on(client, "n").increment();
        client.delete("n");
        assertThat(holds(Condition.absent("").forPrefix())).isTrue();
        Checks.putBytes(backend.endpoint(), "\u00fa");
        assertThat(holds(Condition.absent("").forPrefix())).isFalse();
        Counter.on(client, "n").increment();

        assertThat(client.count(Query.prefix(""))).isEqualTo(2);
        assertThat(client.scan("", 1)).extracting(entry -> entry.keyBytes()[0]).containsExactly((byte) 'n', (byte)
                0xfa);
        assertThat(client.read(Query.prefix("").oldest(1)))
                .extracting(entry -> entry.keyBytes()[0])
                .containsExactly((byte) 0xfa);
        assertThat(client.commit(Txn.of(Op.getPrefix(""))).reads().values().stream()
                        .flatMap(Optional::stream))
                .hasSize(2);
        assertThat(List.of(
                        events.take().key(),
                        events.take().key(),
                        events.take().key(),
                        events.take().key()))
                .containsExactly("n", "n", "\uFFFD", "n");
    }

    @Test
    void userWithOnePrefixFindsNoMarkerThere() throws Exception {
        AuthAdmin admin = new AuthAdmin(backend.endpoint()).enable().logIn();
        try (RemoteClient app = MetaStore.remote(List.of(backend.endpoint()))
                .credentials("app", AuthAdmin.PASSWORD)
                .connect()) {
            Function<Transaction, Boolean> start = tx -> {
                tx.require(Condition.absent("a").forRangeTo("z"));
                tx.put("running/1", "me");
                return true;
            };
            if (backend.isEtcd()) {
                assertThatThrownBy(() -> app.transact(start))
                        .hasMessageEndingWith("--prefix readwrite $'\\xf4\\x8f\\xbf\\xbfmetastore/'");
                admin.grantMarkers();
            }

            assertThat(app.transact(start)).isTrue();

            assertThat(app.count(Query.range("a", "z"))).isEqualTo(1);
            assertRejected(Reason.PERMISSION_DENIED, () -> Counter.on(app, "zz").increment());
            assertRejected(
                    Reason.PERMISSION_DENIED,
                    () -> app.transact(tx -> {
                        tx.put("zz", "v");
                        return true;
                    }));
            assertThat(Counter.on(app, "count").increment()).isEqualTo(1);
        }
    }

    @Test
    void semaphoreAdmitsTheLowestNumberOfPermitsInOrder() throws Exception {
        Lock first = client.acquirePermit("pool", 2);
        Lock second = client.acquirePermit("pool", 2);
        assertThat(client.tryAcquirePermit("pool", 2, Duration.ZERO)).isEmpty();
        assertThat(client.tryAcquirePermit("pool", 3, Duration.ZERO)).isEmpty();
        await(() -> client.count(Query.prefix("pool/")) == 2);

        ExecutorService threads = Executors.newCachedThreadPool();
        Future<Lock> third = threads.submit(() -> client.acquirePermit("pool", 2));
        await(() -> client.count(Query.prefix("pool/")) == 3);
        Future<Lock> fourth = threads.submit(() -> client.acquirePermit("pool", 2));
        await(() -> client.count(Query.prefix("pool/")) == 4);
        threads.shutdown();

        second.close();
        assertThat(third.get().fencingToken()).isGreaterThan(second.fencingToken());
        assertThat(fourth).isNotDone();
        first.close();
        assertThat(fourth.get().isHeld()).isTrue();
    }
}
