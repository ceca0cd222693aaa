package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.Claim;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.recipes.WorkQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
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
                client.commit(Txn.of(Op.put("a/1", "10"), Op.put("a/2", "20")));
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
            interference.remove(0).run();
            tx.put("result", "");
            return interference.size();
        });
        assertThat(left).isZero();

        AtomicInteger attempts = new AtomicInteger();
        client.transact(tx -> {
            tx.get("a/1");
            if (attempts.incrementAndGet() == 1) {
                client.compact(client.put("unrelated", ""));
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
    void userWithOnePrefixSeesNoMarkerAndLeavesNone() throws Exception {
        AuthAdmin admin = new AuthAdmin(backend.endpoint());
        admin.post("user/add", "{'name':'team','password':'secret'}");
        admin.post("role/add", "{'name':'team'}");
        admin.post("user/grant", "{'user':'team','role':'team'}");
        admin.post(
                "role/grant",
                "{'name':'team','perm':{'permType':'READWRITE','key':'dGVhbS0=','range_end':'dGVhbS4='}}");
        admin.enable();
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        try (RemoteClient root = MetaStore.remote(List.of(backend.endpoint()))
                .credentials("root", "secret")
                .connect()) {
            try (RemoteClient team = MetaStore.remote(List.of(backend.endpoint()))
                    .credentials("team", "secret")
                    .connect()) {
                team.watchPrefix("team-", events::add);
                BlockingQueue<WatchEvent> wider = new LinkedBlockingQueue<>();
                root.watchPrefix("t", wider::add);
                assertThat(Counter.on(team, "team-a/count").add(2)).isEqualTo(2);
                assertThat(Counter.on(team, "team-b").increment()).isEqualTo(1);

                assertThat(team.scan("team-")).extracting(KeyValue::key).containsExactly("team-a/count", "team-b");
                assertThat(List.of(events.take().key(), events.take().key())).containsExactly("team-a/count", "team-b");
                assertThat(root.count(Query.prefix("t"))).as("with the marker").isEqualTo(3);
                assertThat(root.read(Query.prefix("t").inPagesOf(1))).hasSize(2);
                assertThat(root.read(Query.prefix("t").oldest(1)))
                        .extracting(KeyValue::key)
                        .containsExactly("team-a/count");
                assertThat(root.<Boolean>transact(tx -> {
                            tx.put("count", tx.getPrefix("t").size());
                            return true;
                        }))
                        .isTrue();
                assertThat(List.of(wider.take().key(), wider.take().key())).containsExactly("team-a/count", "team-b");
                assertRejected(
                        Reason.PERMISSION_DENIED,
                        () -> team.transact(tx -> {
                            tx.put("other", "v");
                            return true;
                        }));
                assertThat(Counter.on(team, "team-b").increment()).isEqualTo(2);
            }
            assertThat(root.count(Query.prefix("t"))).isEqualTo(2);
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

    @Test
    void jobReturnsToItsPlaceUntilAClaimCompletesIt() throws Exception {
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG);
                WorkQueue other = WorkQueue.on(client, "q/", LONG)) {
            assertThat(queue.poll(Duration.ZERO)).isEmpty();
            String id = queue.add("first");
            assertThat(client.<Boolean>transact(tx -> queue.add(tx, "0", "second")))
                    .isTrue();
            assertThat(client.<Boolean>transact(tx -> queue.add(tx, "0", "again")))
                    .isFalse();

            Claim crashed = queue.take();
            assertThat(crashed.id()).isEqualTo(id);
            other.poll(Duration.ZERO).orElseThrow().close();
            Claim second = other.take();
            assertThat(second.value()).isEqualTo("second");

            long lease = client.get("q/claims/" + id).orElseThrow().leaseId();
            Checks.post(backend.endpoint(), "lease/revoke", "{'ID':'" + lease + "'}");
            Claim successor = other.take();
            assertThat(successor.value()).isEqualTo("first");
            assertThat(crashed.complete(Op.put("result", "stale"))).isFalse();
            assertThat(successor.complete(Op.put("result", "fresh"))).isTrue();
            assertThat(successor.complete(Op.put("result", "twice"))).isFalse();
            assertThat(second.complete()).isTrue();

            queue.add("third");
            assertThat(queue.take().complete()).as("with a new lease").isTrue();
            assertThat(queue.size()).isZero();
        }
        await(() -> client.count(Query.prefix("q/")) == 0);
        assertThat(client.get("result").orElseThrow().value()).isEqualTo("fresh");
    }
}
