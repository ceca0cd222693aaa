package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.Checks;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.testing.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class QueueAndCacheTest {
    private static final Duration LONG = Duration.ofHours(1);

    private final TestCluster cluster = TestCluster.builder().start();
    private final MetaStoreClient client = cluster.client();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void close() {
        threads.shutdownNow();
        cluster.close();
    }

    private int transactions() {
        return Checks.metric(cluster.clientEndpoints().get(0), "grpc_server_started_total", "\"Txn\"");
    }

    @Test
    void newJobCausesOneClaimAmongManyIdleConsumers() throws Exception {
        BlockingQueue<Claim> claims = new LinkedBlockingQueue<>();
        for (int i = 0; i < 20; i++) {
            var unused = threads.submit(
                    () -> claims.add(WorkQueue.on(client, "q/", LONG).take()));
        }
        await(() -> client.count(Query.prefix("q/idle/")) == 20);
        int before = transactions();

        client.put("q/jobs/1", "");
        assertThat(claims.take().id()).isEqualTo("1");
        await(() -> client.count(Query.prefix("q/idle/")) == 19);

        assertThat(transactions() - before).isEqualTo(1);
    }

    @Test
    void deadIdleConsumerDoesNotBlockTheOthers() throws Exception {
        client.withLockTtl(LONG).lock("q/idle");
        try (WorkQueue queue = WorkQueue.on(client, "q/")) {
            Future<Claim> claim = threads.submit(queue::take);
            await(() -> client.count(Query.prefix("q/idle/")) == 2);
            queue.add("job");
            assertThat(claim.get().value()).isEqualTo("job");
        }
    }

    @Test
    void closingAQueueReturnsItsJobsAndFailsItsWorkers() throws Exception {
        WorkQueue queue = WorkQueue.on(client, "q/", LONG);
        queue.add("job");
        Claim claim = queue.take();
        Future<Claim> waiting = threads.submit(queue::take);

        queue.close();

        assertRejected(Reason.CLOSED, waiting::get);
        assertThat(claim.isHeld()).isFalse();
        assertThat(client.scan("q/")).extracting(KeyValue::key).containsExactly("q/jobs/" + claim.id());
    }

    @Test
    void jobThatAddsItsOwnIdAgainGoesToTheEnd() throws Exception {
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            client.put("q/jobs/again", "");
            client.put("q/jobs/other", "");
            for (String id : List.of("again", "other", "again")) {
                Claim claim = queue.take();
                assertThat(claim.id()).isEqualTo(id);
                assertThat(claim.complete(tx -> queue.add(tx, id, ""))).isTrue();
            }
        }
    }

    @Test
    void newConsumerLeavesTheClaimsOfOthers() throws Exception {
        try (WorkQueue first = WorkQueue.on(client, "q/", LONG);
                WorkQueue second = WorkQueue.on(client, "q/", LONG)) {
            first.add("job");
            Claim claim = first.take();
            assertThat(second.poll(Duration.ofMillis(300))).isEmpty();
            assertThat(claim.complete()).isTrue();
        }
    }

    @Test
    void overflowFailsOnlyItsOwnAddition() {
        Counter counter = Counter.on(client, "n");
        counter.add(Long.MAX_VALUE - 1);
        assertRejected(Reason.INVALID_REQUEST, () -> counter.add(2));
        assertThat(counter.increment()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void serviceReadsItsOwnWritesFromACache() throws Exception {
        BlockingQueue<List<WatchEvent>> revisions = new LinkedBlockingQueue<>();
        try (PrefixCache cache = PrefixCache.startByRevision(client, "c/", revisions::add)) {
            cache.whenReady().get();
            for (int i = 0; i < 200; i++) {
                long revision = client.commit(Txn.of(Op.put("c/a", "" + i), Op.put("c/b", "" + i)))
                        .revision();
                assertThat(cache.awaitRevision(revision, LONG)).isTrue();
                assertThat(cache.get("c/b").orElseThrow().value()).isEqualTo("" + i);
                assertThat(revisions.take()).hasSize(2);
            }
            long elsewhere = client.put("other", "");
            assertThat(cache.awaitRevision(elsewhere, LONG)).isTrue();
            assertThat(cache.awaitRevision(elsewhere + 1, Duration.ofMillis(50)))
                    .isFalse();
        }
    }

    @Test
    void keyWithARegistrationsLeaseVanishesWithIt() throws Exception {
        try (Registration registration = Registration.start(client, "me", "", LONG)) {
            registration.whenReady().get();
            client.put("mine", "", registration.lease().orElseThrow());
        }
        assertThat(client.scan("")).isEmpty();
    }
}
