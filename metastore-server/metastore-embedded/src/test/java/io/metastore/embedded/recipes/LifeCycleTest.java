package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.work.WorkGroup;
import io.metastore.embedded.testing.TestCluster;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Takes every recipe through the same start, exceptions, outage and stop. */
@Tag("long")
class LifeCycleTest {
    private static final Duration LONG = Duration.ofHours(1);

    /** Long enough for work that is wrongly admitted to begin. */
    private static final long QUIET_MILLIS = 300;

    enum Kind {
        WORKERS,
        TASK,
        LATCH,
        REGISTRATION,
        CACHE,
        OBSERVER;

        boolean onlyReads() {
            return this == CACHE || this == OBSERVER;
        }
    }

    private static final class Unprintable extends RuntimeException {
        private static final long serialVersionUID = 1;

        @Override
        public String getMessage() {
            throw new IllegalStateException("expected by the test");
        }
    }

    private final TestCluster cluster = TestCluster.start(1);
    private final MetaStoreClient client = cluster.client();
    private final WorkGroup group = new WorkGroup();

    /** Counts the calls of the application's handler, task or listener that did not throw. */
    private final AtomicInteger calls = new AtomicInteger();

    /** While this is positive, the application's code and its decorator throw, and count it down. */
    private final AtomicInteger faults = new AtomicInteger();

    @BeforeEach
    void joinGroup() {
        Clients.setWorkGroup(client, group);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void recipeFollowsItsApplicationAndOutlastsFailures(Kind kind) throws Exception {
        AutoCloseable recipe = start(kind, decorate(MetaStoreClient.class, client));
        assertStopped(kind);

        group.start();
        awaitWork(kind);

        faults.set(4);
        while (faults.get() > 0) {
            provoke(kind);
        }
        awaitWork(kind);

        cluster.members().getFirst().stop();
        Thread.sleep(QUIET_MILLIS);
        cluster.members().getFirst().restart();
        awaitWork(kind);

        group.stop(LONG);
        assertStopped(kind);

        group.start();
        awaitWork(kind);

        recipe.close();
        assertIdle(kind);
    }

    @Test
    void jobsFinishBeforeTheInstanceResignsAndDeregisters() throws Exception {
        group.start();
        LeaderLatch latch = LeaderLatch.start(client, "leader", "");
        Registration registration = Registration.start(client, "instance", "", LONG);
        CountDownLatch started = new CountDownLatch(1);
        CountDownLatch finish = new CountDownLatch(1);
        WorkQueue queue = WorkQueue.on(client, "q/");
        queue.add("job");
        queue.consume(1, job -> {
            started.countDown();
            finish.await();
        });
        started.await();
        await(() -> latch.leadership().isPresent() && registration.isRegistered());

        Thread stop = Thread.ofPlatform().start(() -> group.stop(LONG));
        assertThat(stop.join(Duration.ofMillis(QUIET_MILLIS))).isFalse();
        assertThat(latch.leadership()).isPresent();
        assertThat(registration.isRegistered()).isTrue();
        finish.countDown();
        stop.join();

        assertThat(client.leader("leader")).isEmpty();
        assertThat(client.get("instance")).isEmpty();
        assertThat(registration.update("draining"))
                .failsWithin(LONG)
                .withThrowableThat()
                .withMessageContaining("closed");
    }

    @Test
    void stopEndsTheTermOfAListenerThatWaitsForItsLoss() throws Exception {
        group.start();
        CountDownLatch elected = new CountDownLatch(1);
        LeaderLatch.start(client, "leader", "", leadership -> {
            elected.countDown();
            leadership.whenLost().join();
        });
        elected.await();

        group.stop(LONG);

        assertThat(client.leader("leader")).isEmpty();
    }

    private AutoCloseable start(Kind kind, MetaStoreClient decorated) {
        return switch (kind) {
            case WORKERS -> WorkQueue.on(decorated, "q/").consume(1, job -> call());
            case TASK ->
                PeriodicTask.start(
                        decorated,
                        "task",
                        ZoneOffset.UTC,
                        last -> {
                            throwIfFaulty();
                            return last.plus(Duration.ofMillis(20));
                        },
                        this::call);
            case LATCH -> LeaderLatch.start(decorated, "active", "", leadership -> call());
            case REGISTRATION -> Registration.start(decorated, "active/instance", "", LONG);
            case CACHE -> PrefixCache.start(decorated, "config/", event -> call());
            case OBSERVER -> LeaderObserver.start(decorated, "config", leader -> call());
        };
    }

    /** Gives the recipe a reason to act. */
    private void provoke(Kind kind) throws InterruptedException {
        switch (kind) {
            case WORKERS -> client.put("q/jobs/1", "");
            case TASK -> {}
            case LATCH, REGISTRATION -> client.scan("active/").forEach(entry -> client.delete(entry.key()));
            case CACHE, OBSERVER -> {
                try (var _ = client.campaign("config", "")) {
                    Thread.sleep(50);
                }
            }
        }
        Thread.sleep(50);
    }

    private void awaitWork(Kind kind) throws InterruptedException {
        if (kind == Kind.LATCH || kind == Kind.REGISTRATION) {
            provoke(kind);
            await(() -> client.count(Query.prefix("active/")) == 1);
            return;
        }
        int before = calls.get();
        while (calls.get() == before) {
            provoke(kind);
        }
    }

    private void assertStopped(Kind kind) throws InterruptedException {
        if (kind.onlyReads()) {
            awaitWork(kind);
        } else {
            assertIdle(kind);
        }
    }

    private void assertIdle(Kind kind) throws InterruptedException {
        assertThat(client.scan("active/")).isEmpty();
        int before = calls.get();
        provoke(kind);
        Thread.sleep(QUIET_MILLIS);
        assertThat(calls).hasValue(before);
        assertThat(client.scan("active/")).isEmpty();
    }

    private void call() {
        throwIfFaulty();
        calls.incrementAndGet();
    }

    private void throwIfFaulty() {
        switch (faults.getAndUpdate(left -> Math.max(0, left - 1))) {
            case 0 -> {}
            case 1 -> throw new Unprintable();
            case 2 -> throw new CancellationException("expected by the test");
            case 3 -> throw new LinkageError("expected by the test");
            default -> throw new IllegalStateException("expected by the test");
        }
    }

    private <T> T decorate(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
                    throwIfFaulty();
                    Object result = method.invoke(target, arguments);
                    return switch (method.getName()) {
                        case "async" -> decorate(AsyncMetaStoreClient.class, (AsyncMetaStoreClient) result);
                        case "withTimeout" -> decorate(MetaStoreClient.class, (MetaStoreClient) result);
                        default -> result;
                    };
                }));
    }
}
