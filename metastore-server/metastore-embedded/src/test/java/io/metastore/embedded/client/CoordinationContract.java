package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static io.metastore.embedded.Checks.post;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.MetaStoreException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

abstract class CoordinationContract {
    private final Backend backend;
    private final MetaStoreClient client;

    CoordinationContract(Backend backend) {
        this.backend = backend;
        this.client = backend.client().withLockTtl(Duration.ofHours(1));
    }

    @Test
    void onlyALeaseThatIsKeptAliveOutlivesItsTtl() throws Exception {
        Lease kept = client.grantLease(Duration.ofMillis(2500)).keepAlive();
        Lease expiring = client.grantLease(Duration.ofSeconds(4));
        client.put("kept", "", kept);
        client.put("expiring", "", expiring);

        expiring.whenLost().get();
        await(() -> client.get("expiring").isEmpty());

        assertThat(List.of(kept.isAlive(), expiring.isAlive())).containsExactly(true, false);
        assertThat(kept.ttl()).hasSeconds(3);
        assertThat(client.get("kept")).isPresent();
        kept.close();
        assertThat(client.get("kept")).isEmpty();
        assertRejected(Reason.LEASE_NOT_FOUND, () -> client.put("k", "", kept));
    }

    @Test
    void lockExcludesConcurrentHolders() throws Exception {
        client.put("counter", "0");
        List<CompletableFuture<Void>> increments = IntStream.range(0, 20)
                .mapToObj(i -> client.async().lock("lock").thenAccept(lock -> {
                    try (lock) {
                        client.put(
                                "counter",
                                String.valueOf(Integer.parseInt(client.get("counter")
                                                .orElseThrow()
                                                .value())
                                        + 1));
                    }
                }))
                .toList();
        for (CompletableFuture<Void> increment : increments) {
            increment.get();
        }
        assertThat(client.get("counter").map(KeyValue::value)).contains("20");
        assertThat(client.scan("lock/")).isEmpty();
    }

    @Test
    void waitersThatGiveUpLeaveTheQueue() throws Exception {
        Lock held = client.tryLock("lock", Duration.ZERO).orElseThrow();
        CompletableFuture<Lock> cancelled = client.async().lock("lock");
        awaitQueue(2);

        cancelled.cancel(false);
        assertThat(client.tryLock("lock", Duration.ZERO)).isEmpty();
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> client.lock("lock")).isInstanceOf(InterruptedException.class);

        held.close();
        assertThat(client.lock("lock").fencingToken()).isGreaterThan(held.fencingToken());
    }

    @Test
    void expiredLeaderIsFencedAndReplaced() throws Exception {
        assertThat(client.leader("lock")).isEmpty();
        Leadership first = client.campaign("lock", "a");
        CompletableFuture<Leadership> second = client.async().campaign("lock", "b");
        awaitQueue(2);
        backend.restart();
        assertThat(first.proclaim("a2")).isTrue();
        assertThat(client.leader("lock")).contains("a2");
        assertThat(second).isNotDone();

        assertThat(first.isHeld()).isTrue();
        post(backend.endpoint(), "lease/revoke", "{'ID':'" + first.leaseId() + "'}");

        first.whenLost().get();
        assertThat(IntStream.range(0, 100)).allMatch(poll -> first.whenLost().isDone() && !first.isHeld());
        assertThat(first.proclaim("a3")).isFalse();
        assertThat(client.commit(Txn.when(first.guard())).succeeded()).isFalse();
        assertThat(client.commit(Txn.when(second.get().guard())).succeeded()).isTrue();
        assertThat(client.leader("lock")).contains("b");
    }

    @Test
    void sharesItsQueueWithTheLockService() throws Exception {
        Lease lease = client.grantLease(Duration.ofHours(1));
        post(backend.endpoint(), "lock/lock", "{'name':'bG9jaw==','lease':'" + lease.id() + "'}");
        assertThat(client.tryLock("lock", Duration.ZERO)).isEmpty();
        lease.close();
        client.campaign("lock", "me");
        assertThat(post(backend.endpoint(), "election/leader", "{'name':'bG9jaw=='}"))
                .contains("bWU=");
    }

    private void awaitQueue(int length) throws InterruptedException {
        await(() -> client.scan("lock/").count() == length);
    }
}
