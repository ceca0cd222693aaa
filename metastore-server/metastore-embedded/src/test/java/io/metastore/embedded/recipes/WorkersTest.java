package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.testing.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class WorkersTest {
    private static final Duration LONG = Duration.ofHours(1);

    private final MetaStore store = MetaStore.inMemory().start();
    private final MetaStoreClient client = store.client();
    private final WorkQueue queue = WorkQueue.on(client, "q/", LONG);

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void poolGrowsFromZeroAndShrinksWithoutDisturbingItsJobs() throws Exception {
        IntStream.range(0, 6).forEach(i -> queue.add("job"));
        Semaphore finish = new Semaphore(0);
        AtomicInteger started = new AtomicInteger();
        Workers workers = queue.consume(0, job -> {
            started.incrementAndGet();
            finish.acquire();
        });
        assertThatIllegalArgumentException().isThrownBy(() -> workers.resize(-1));

        workers.resize(3);
        await(() -> started.get() == 3);
        workers.resize(1);
        finish.release(3);
        await(() -> queue.size() == 3 && started.get() == 4);
        workers.resize(0);
        finish.release(3);
        await(() -> queue.size() == 2);

        for (int i = 0; i < 2; i++) {
            assertThat(queue.take().attempt()).isOne();
        }
        assertThat(started).hasValue(4);
        workers.close();
    }

    @Test
    void emptyPoolKeepsAThreadUntilItsClientCloses() throws Exception {
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        Workers workers = queue.consume(1, job -> worker.complete(Thread.currentThread()));
        queue.add("job");
        Thread thread = worker.get();
        await(() -> queue.size() == 0);

        workers.resize(0);
        assertThat(thread.join(Duration.ofMillis(200))).isFalse();
        assertThat(thread.isDaemon()).isFalse();

        store.close();
        thread.join();
    }

    @Test
    void closingWithALimitInterruptsOneHandlerAndAbandonsAnotherThatIgnoresIt() throws Exception {
        client.put("q/jobs/polite", "");
        client.put("q/jobs/deaf", "");
        CountDownLatch started = new CountDownLatch(2);
        Semaphore finish = new Semaphore(0);
        Workers workers = queue.consume(2, job -> {
            started.countDown();
            if (job.id().equals("polite")) {
                finish.acquire();
            } else {
                finish.acquireUninterruptibly();
            }
        });
        started.await();

        workers.close(Duration.ofMillis(10));
        workers.close();

        assertThat(queue.take()).extracting(Claim::id, Claim::attempt).containsExactly("polite", 2);
        assertThat(client.get("q/claims/deaf")).as("it still runs").isPresent();
        finish.release();
    }

    @Test
    void handlerThatReturnsAfterTheInterruptOfAStopHasNotCompletedItsJob() throws Exception {
        queue.add("job");
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        Workers workers = queue.consume(1, job -> {
            worker.complete(Thread.currentThread());
            try {
                Thread.sleep(LONG);
            } catch (InterruptedException swallowed) {
                // The work is not done.
            }
        });
        Thread thread = worker.get();

        workers.close(Duration.ofMillis(10));
        thread.join();

        assertThat(queue.size()).isOne();
    }

    @Test
    void completeWorksOnAnInterruptedThreadAndKeepsItsFlag() throws Exception {
        queue.add("job");
        Claim job = queue.take();

        Thread.currentThread().interrupt();
        boolean completed = job.complete(Op.put("paid", ""));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(completed).isTrue();
        assertThat(client.get("paid")).isPresent();
    }

    @Test
    void workersInheritNothingFromTheThreadThatResizes() throws Exception {
        InheritableThreadLocal<String> login = new InheritableThreadLocal<>();
        BlockingQueue<List<Object>> contexts = new LinkedBlockingQueue<>();
        CountDownLatch running = new CountDownLatch(2);
        Workers workers = queue.consume(1, job -> {
            contexts.add(
                    List.of(String.valueOf(login.get()), Thread.currentThread().getContextClassLoader()));
            running.countDown();
            running.await();
        });
        Thread.ofPlatform()
                .start(() -> {
                    login.set("admin");
                    Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
                    workers.resize(2);
                })
                .join();
        queue.add("a");
        queue.add("b");

        assertThat(List.of(contexts.take(), contexts.take()))
                .containsOnly(List.of("null", Thread.currentThread().getContextClassLoader()));
    }

    /** The second ID looks like that of a letter of e43afdd2. */
    @ParameterizedTest
    @ValueSource(strings = {"42", "42-8"})
    void jobKeepsItsIdAsOneOfSeveralDeadLetters(String id) throws Exception {
        try (Workers _ = queue.consume(1, job -> {
            throw JobFailedException.giveUp("declined");
        })) {
            for (int i = 0; i < 3; i++) {
                client.transact(tx -> queue.add(tx, id, ""));
                await(() -> queue.size() == 0);
            }
        }
        List<DeadLetter> letters = queue.listDeadLetters().toList();
        assertThat(letters).hasSize(3);

        for (DeadLetter letter : letters.subList(0, 2)) {
            assertThat(queue.replay(letter.id())).isTrue();
            Claim job = queue.take();
            assertThat(job.id()).isEqualTo(id);
            assertThat(job.complete()).isTrue();
        }
        try (WorkQueue dead = queue.deadLetters()) {
            Claim letter = dead.take();
            assertThat(letter.id()).isEqualTo(letters.getLast().id()).isNotEqualTo(id);
            assertThat(letter.error()).contains("declined");
            assertThat(letter.complete(tx -> queue.add(tx, letter.id(), "repaired")))
                    .isTrue();
        }
        assertThat(queue.take().id()).isEqualTo(id);
        assertThat(client.scan("q/dead/errors/")).isEmpty();
    }

    @Test
    void removeDeletesARunningJobADelayedOneAndALetter() throws Exception {
        String running = queue.add("running");
        String delayed = queue.add("delayed", LONG);
        client.put("q/dead/jobs/1", "");
        client.put("q/dead/errors/1", "declined");

        try (Claim job = queue.take();
                WorkQueue dead = queue.deadLetters()) {
            assertThat(queue.remove("1")).isFalse();
            assertThat(List.of(queue.remove(running), queue.remove(delayed), dead.remove("1")))
                    .containsOnly(true);
            assertThat(job.complete(Op.put("paid", ""))).isFalse();
        }
        queue.close();

        await(() -> client.count(Query.prefix("q/")) == 0);
    }

    @Test
    void decisionCountsInsideTheExceptionOfAFuture() throws Exception {
        queue.add("job");
        queue.consume(
                1,
                job -> CompletableFuture.failedFuture(JobFailedException.giveUp(
                                "status 410", new IllegalStateException("expected by the test")))
                        .join());
        await(() -> queue.size() == 0);

        assertThat(queue.listDeadLetters()).map(DeadLetter::getError).containsExactly("status 410");
    }

    @Test
    void closingDoesNotWaitForACompletionWithoutAQuorum() throws Exception {
        try (TestCluster cluster = TestCluster.start(1)) {
            WorkQueue remote = WorkQueue.on(cluster.client().withTimeout(LONG), "q/", LONG);
            CountDownLatch handled = new CountDownLatch(1);
            remote.add("job");
            Workers workers = remote.consume(1, job -> {
                cluster.members().getFirst().stop();
                handled.countDown();
            });
            handled.await();

            workers.close();

            cluster.members().getFirst().restart();
            assertThat(remote.size()).isOne();
        }
    }

    @Test
    void handlerChoosesItsRetryDelayOfUpToADay() throws Exception {
        List<Duration> delays = List.of(Duration.ofHours(2), Duration.ofDays(1));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JobFailedException.retryAfter(Duration.ofHours(25), "busy"));
        client.put("q/jobs/0", "");
        client.put("q/jobs/1", "");
        CountDownLatch failed = new CountDownLatch(2);
        long before = System.currentTimeMillis();
        queue.consume(1, job -> {
            failed.countDown();
            throw JobFailedException.retryAfter(delays.get(Integer.parseInt(job.id())), "busy");
        });
        failed.await();
        await(() -> client.count(Query.prefix("q/claims/")) == 0);

        // As a consumer reads them.
        assertThat(client.scan("q/state/"))
                .map(entry -> JobState.parse(entry.value()).withRetryLimited())
                .allMatch(state -> state.attempts() == 1)
                .map(state ->
                        Duration.ofMillis(state.notBeforeMillis() - before).toHours())
                .containsExactly(2L, 24L);
    }

    @Test
    void handlerGivesUpAtOnceButCannotRetryAfterTheLastAttempt() throws Exception {
        client.put("q/jobs/gone", "");
        client.put("q/jobs/slow", "");
        BlockingQueue<String> attempts = new LinkedBlockingQueue<>();
        queue.consume(1, 3, job -> {
            attempts.add(job.id());
            throw job.id().equals("gone")
                    ? JobFailedException.giveUp("status 410")
                    : JobFailedException.retryAfter(Duration.ZERO, "status 503");
        });
        await(() -> queue.size() == 0);

        assertThat(attempts).containsExactlyInAnyOrder("gone", "slow", "slow", "slow");
        assertThat(client.scan("q/dead/errors/")).map(KeyValue::value).containsExactly("status 410", "status 503");
    }
}
