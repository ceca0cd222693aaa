package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.QueueFullException;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.internal.queue.QueueKeys;
import io.metastore.embedded.internal.queue.QueueView;
import io.metastore.embedded.testing.TestCluster;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionService;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
@Isolated("consumers repeat their claims while other tests delay their watches")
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

        // Each job passes the lock on, and its next holder may not have seen the claim yet.
        for (int job = 1; job <= 15; job++) {
            int stillIdle = 20 - job;
            client.put("q/jobs/" + job, "");
            assertThat(claims.take().id()).isEqualTo(Integer.toString(job));
            await(() -> client.count(Query.prefix("q/idle/")) == stillIdle);
        }

        assertThat(transactions() - before).isEqualTo(15);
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
    void closingAQueueFailsItsWaitingCallsAndReturnsClosedClaims() throws Exception {
        WorkQueue queue = WorkQueue.on(client, "q/", LONG);
        queue.add("job");
        Claim claim = queue.take();
        Future<Claim> waiting = threads.submit(queue::take);

        queue.close();

        assertRejected(Reason.CLOSED, waiting::get);
        assertThat(claim.isHeld()).isTrue();
        claim.close();
        await(() -> client.count(Query.prefix("q/idle/")) == 0);
        assertThat(client.scan("q/"))
                .extracting(KeyValue::key)
                .containsExactly("q/jobs/" + claim.id(), "q/state/" + claim.id());
    }

    @Test
    void closingWorkersLetsTheRunningJobFinishAndStartsNoOther() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch finish = new CountDownLatch(1);
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            queue.add("running");
            Workers workers = queue.consume(2, job -> {
                started.countDown();
                finish.await();
            });
            started.await();
            Thread closing = new Thread(workers::close);
            closing.start();
            await(() -> closing.getState() == Thread.State.TIMED_WAITING);
            finish.countDown();
            closing.join();
            assertThat(queue.size()).isZero();

            queue.add("later");
            assertThat(queue.take()).extracting(Claim::value, Claim::attempt).containsExactly("later", 1);
        }
    }

    @Test
    void neitherClosingNorAFullStoreUsesUpAnAttempt() throws Exception {
        Semaphore started = new Semaphore(0);
        for (int deployment = 0; deployment < 10; deployment++) {
            for (int i = 0; i < 10; i++) {
                client.put("q/jobs/" + deployment + "-" + i, "");
            }
            try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
                started.drainPermits();
                queue.consume(2, 1, job -> {
                    started.release();
                    throw new QueueFullException("expected by the test");
                });
                started.acquire(2);
            }
        }

        assertThat(client.count(Query.prefix("q/dead/"))).isZero();
        assertThat(client.scan("q/state/"))
                .isNotEmpty()
                .allMatch(state -> state.value().startsWith("0 "));
    }

    @ParameterizedTest
    @CsvSource({"q/, 1", "q/dead/, 1", "a/long/prefix/for/the/queue/of/a/service/, 2000"})
    void largestJobMovesToTheDeadLettersWithItsErrorAndBack(String prefix, int idChars) throws Throwable {
        String id = "i".repeat(idChars);
        String error = "\u20ac".repeat(2000);
        try (WorkQueue queue = WorkQueue.on(client, prefix, LONG)) {
            int accepted = 0;
            for (int step = 1 << 20; step > 0; step /= 2) {
                accepted += catchThrowable(addOf(queue, id, accepted + step)) == null ? step : 0;
                client.delete(prefix + "jobs/" + id);
            }
            int bytes = accepted;
            assertThat(bytes).isGreaterThan((3 << 19) - 5000 - 10 * (prefix.length() + idChars));
            assertThatThrownBy(addOf(queue, id, bytes + 100)).hasMessageContaining("request is too large");
            addOf(queue, id, bytes - 8).call(); // revisions and markers vary by a few bytes
            client.put(prefix + "dead/jobs/" + id, "an earlier letter");

            try (Workers _ = queue.consume(1, 1, job -> {
                throw new IllegalStateException(error);
            })) {
                await(() -> Stream.of("jobs/", "claims/", "state/")
                        .allMatch(part -> client.count(Query.prefix(prefix + part)) == 0));
            }

            DeadLetter letter = queue.listDeadLetters().toList().getLast();
            assertThat(letter.id()).startsWith(id + "~");
            assertThat(letter.valueBytes().length).isEqualTo(bytes - 8);
            assertThat(letter.error()).hasSize(1000);
            assertThat(queue.replay(letter.id())).isTrue();
        }
    }

    @Test
    void jobWithoutRoomForItsMoveStaysWhole() throws Exception {
        String key = "q/jobs/" + "k".repeat(200);
        byte[] value = new byte[(3 << 19) - 400];
        long written = client.put(key, value);
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            queue.consume(1, 1, job -> {
                throw new IllegalStateException("expected by the test");
            });
            await(() -> client.scan("q/state/").stream()
                    .anyMatch(state -> JobState.parse(state.value()).attempts() > 1));
        }
        assertThat(client.get(key).orElseThrow().modRevision()).isEqualTo(written);
        assertThat(client.scan("q/dead/")).isEmpty();
    }

    private ThrowingCallable addOf(WorkQueue queue, String id, int bytes) {
        return () -> client.transact(tx -> queue.add(tx, id, new byte[bytes]));
    }

    @Test
    void ageOfAJobCountsFromWhenItIsDue() throws Exception {
        QueueView view = new QueueView(new QueueKeys("q/"));
        BlockingQueue<List<WatchEvent>> revisions = new LinkedBlockingQueue<>();
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG);
                Watch _ = client.watchPrefixRevisions("q/", 0, revisions::add)) {
            long due = System.currentTimeMillis() + 500;
            queue.add("later", Duration.ofMillis(500));
            view.apply(revisions.take());
            try (Claim job = queue.take()) {
                await(() -> revisions.stream()
                        .flatMap(List::stream)
                        .anyMatch(event -> event.revision() == job.fencingToken()));
                revisions.forEach(view::apply);

                await(() -> view.oldestAgeMillis() > 0);
                assertThat(view.oldestAgeMillis()).isLessThanOrEqualTo(System.currentTimeMillis() - due);
            }
        }
    }

    @Test
    void jobThatWaitsForItsRetryHasNoAge() throws Exception {
        QueueView view = new QueueView(new QueueKeys("q/"));
        BlockingQueue<List<WatchEvent>> revisions = new LinkedBlockingQueue<>();
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG);
                Watch _ = client.watchPrefixRevisions("q/", 0, revisions::add)) {
            queue.add("job");
            view.apply(revisions.take());
            await(() -> view.oldestAgeMillis() > 0);

            queue.take().fail(JobState.afterAttempt(1, LONG));
            List<WatchEvent> events;
            do {
                events = revisions.take();
                view.apply(events);
            } while (events.stream()
                    .noneMatch(event -> event.isDelete() && event.key().startsWith("q/claims/")));

            assertThat(view.oldestAgeMillis()).isZero();
        }
    }

    @Test
    void idlePollsWriteNothing() throws Exception {
        try (WorkQueue first = WorkQueue.on(client, "q/", LONG);
                WorkQueue second = WorkQueue.on(client, "q/", LONG)) {
            while (client.count(Query.prefix("q/idle/")) < 2) {
                first.poll(Duration.ofMillis(10));
                second.poll(Duration.ofMillis(10));
            }
            long revision = client.admin().status().revision();
            for (int i = 0; i < 10; i++) {
                first.poll(Duration.ofMillis(10));
                second.poll(Duration.ofMillis(10));
            }
            assertThat(client.admin().status().revision()).isEqualTo(revision);
        }
    }

    @Test
    void busyConsumersClaimAJobInAboutOneRequestAndReceiveItsValueOnce() throws Exception {
        int jobs = 300;
        int valueBytes = 50_000;
        URI endpoint = cluster.clientEndpoints().get(0);
        try (RemoteClient remote = MetaStore.connect(List.of(endpoint))) {
            Semaphore done = new Semaphore(0);
            CountDownLatch filled = new CountDownLatch(1);
            List<WorkQueue> queues = Stream.generate(() -> WorkQueue.on(remote, "q/", LONG))
                    .limit(16)
                    .toList();
            queues.forEach(queue -> queue.consume(1, job -> {
                filled.await();
                job.complete();
                done.release();
            }));
            await(() -> client.count(Query.prefix("q/idle/")) == queues.size());
            IntStream.range(0, jobs).forEach(id -> client.put("q/jobs/" + id, new byte[valueBytes]));
            int before = transactions();
            filled.countDown();
            done.acquire(jobs);

            // A claim and a completion each, and more claims if the watches lag.
            assertThat(transactions() - before).isLessThan(3 * jobs);
            assertThat(Checks.metric(endpoint, "etcd_network_client_grpc_sent_bytes_total", ""))
                    .isLessThan(2 * jobs * valueBytes);
            queues.forEach(WorkQueue::close);
        }
    }

    @Test
    void threadsOnOneKeyAllFinishWithFewCommits() throws Exception {
        int count = 500;
        CyclicBarrier together = new CyclicBarrier(count);
        Counter counter = Counter.on(client, "n");
        AtomicInteger runs = new AtomicInteger();
        List<Future<Long>> results = threads.invokeAll(Collections.nCopies(count, () -> {
            together.await();
            return client.transact(tx -> {
                runs.incrementAndGet();
                return counter.increment(tx);
            });
        }));

        Set<Long> numbers = new HashSet<>();
        for (Future<Long> result : results) {
            numbers.add(result.get());
        }
        assertThat(numbers).hasSize(count);
        assertThat(runs).hasValueLessThan(3 * count);
    }

    @Test
    void releasedPermitWakesFewWaiters() throws Exception {
        URI endpoint = cluster.clientEndpoints().get(0);
        Lock first = client.withLockTtl(LONG).acquirePermit("p", 2);
        client.withLockTtl(LONG).acquirePermit("p", 2);
        CompletionService<Lock> waiters = new ExecutorCompletionService<>(threads);
        IntStream.range(0, 30)
                .forEach(i -> waiters.submit(() -> client.withLockTtl(LONG).acquirePermit("p", 2)));
        await(() -> Checks.watchers(cluster.leader()) == 2 + 2 * 30);
        int before = Checks.metric(endpoint, "etcd_debugging_mvcc_events_total", "");

        first.close();
        waiters.take().get();

        assertThat(Checks.metric(endpoint, "etcd_debugging_mvcc_events_total", "") - before)
                .isLessThanOrEqualTo(3);
    }

    @Test
    void periodicTaskRunsOnOneInstanceAndAgainIfThatFails() throws Exception {
        Duration century = Duration.ofDays(36_500);
        AtomicInteger runs = new AtomicInteger();
        Runnable task = () -> {
            if (runs.incrementAndGet() == 1) {
                throw new IllegalStateException("expected by the test");
            }
        };
        Lock crashed = client.withLockTtl(LONG).lock("report");
        List<PeriodicTask> instances = Stream.generate(() -> PeriodicTask.start(client, "report", century, task))
                .limit(3)
                .toList();
        await(() -> client.count(Query.prefix("report/")) == 4);
        assertThat(runs).hasValue(0);

        crashed.close();
        await(() -> client.get("report").isPresent() && client.count(Query.range("report/", "report/~")) == 0);
        instances.forEach(PeriodicTask::close);
        assertThat(runs).hasValue(2);

        try (PeriodicTask often = PeriodicTask.start(client, "report", Duration.ofMillis(20), task)) {
            await(() -> runs.get() > 5 && !often.whenClosed().isDone());
        }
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
