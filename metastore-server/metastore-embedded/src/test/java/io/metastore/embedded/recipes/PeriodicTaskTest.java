package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
class PeriodicTaskTest {
    private static final Duration CENTURY = Duration.ofDays(36_500);
    private static final ZoneId ZONE = ZoneId.of("Asia/Kolkata");

    private final MetaStore store = MetaStore.inMemory().start();
    private final MetaStoreClient client = store.client();
    private final CountDownLatch started = new CountDownLatch(1);
    private final AtomicInteger runs = new AtomicInteger();

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void closingWaitsLongerForATaskThanForAListenerAndRecordsItsPeriod() throws Exception {
        CountDownLatch finish = new CountDownLatch(1);
        PeriodicTask task = PeriodicTask.start(client, "report", CENTURY, () -> {
            started.countDown();
            Uninterruptibles.awaitUninterruptibly(finish);
        });
        started.await();

        Thread closing = Thread.ofPlatform().start(task::close);
        assertThat(closing.join(Recipe.LISTENER_GRACE.plusMillis(500))).isFalse();
        finish.countDown();
        closing.join();

        assertThat(client.get("report")).isPresent();
        assertThat(isUnlocked(client, "report")).isTrue();
    }

    @Test
    void taskThatReturnsAfterTheInterruptOfAStopHasNotCompletedItsPeriod() throws Exception {
        PeriodicTask task = PeriodicTask.start(client, "report", CENTURY, () -> {
            started.countDown();
            try {
                Thread.sleep(CENTURY);
            } catch (InterruptedException swallowed) {
                runs.incrementAndGet();
            }
        });
        started.await();

        task.close(Duration.ofMillis(10));
        task.whenClosed().get();

        assertThat(runs).hasValue(1);
        assertThat(client.scan("report")).isEmpty();
    }

    @Test
    void taskCanCloseItself() throws Exception {
        CompletableFuture<PeriodicTask> self = new CompletableFuture<>();
        self.complete(
                PeriodicTask.start(client, "report", CENTURY, () -> self.join().close()));

        self.get().whenClosed().get();

        assertThat(client.get("report")).isPresent();
    }

    @Test
    void interruptFlagOfAFailedRunDoesNotReachTheNext() throws Exception {
        BlockingQueue<Boolean> flags = new LinkedBlockingQueue<>();
        PeriodicTask.start(client, "report", Duration.ofMillis(10), () -> {
            flags.add(Thread.currentThread().isInterrupted());
            Thread.currentThread().interrupt();
            throw new IllegalStateException("expected by the test");
        });

        assertThat(List.of(flags.take(), flags.take())).containsOnly(false);
    }

    /** This member never compacts, so the alarm stays. */
    @Test
    void fullStoreRunsATaskOnceAndRecordsIt(@TempDir Path directory) throws Exception {
        try (MetaStore small = MetaStore.onDisk(directory)
                .retainAllHistory()
                .flags("--quota-backend-bytes=1000000")
                .start()) {
            MetaStoreClient full = small.client().withNamespace("team/");
            assertRejected(
                    Reason.NO_SPACE,
                    () -> IntStream.range(0, 100).forEach(i -> full.put("session/" + i, new byte[64 << 10])));

            List<PeriodicTask> instances = Stream.generate(() -> PeriodicTask.start(full, "cleanup", CENTURY, () -> {
                        runs.incrementAndGet();
                        full.deletePrefix("session/");
                    }))
                    .limit(2)
                    .toList();
            await(() -> full.get("cleanup").isPresent() && isUnlocked(full, "cleanup"));
            instances.forEach(PeriodicTask::close);

            assertThat(runs).hasValue(1);
            assertThat(full.scan("session/")).isEmpty();
            assertThat(full.admin().alarms()).isNotEmpty();
        }
    }

    @Test
    void newTaskWaitsForItsFirstTimeAndMissedTimesCauseOneRun() throws Exception {
        PeriodicTask first = startDaily();
        await(() -> client.get("report").isPresent());
        first.close();
        assertThat(runs).hasValue(0);

        long weekAgo = System.currentTimeMillis() - Duration.ofDays(7).toMillis();
        long revision = client.put("report", Long.toString(weekAgo));
        List<PeriodicTask> instances = List.of(startDaily(), startDaily());
        await(() -> client.get("report").orElseThrow().modRevision() > revision && isUnlocked(client, "report"));
        instances.forEach(PeriodicTask::close);

        assertThat(runs).hasValue(1);
    }

    /** The last run was ten hours ago, and the new schedule is hourly. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "the old schedule is not due yet, 0, 24, 0",
        "the old schedule has missed a time, 0, 2, 1",
        "an earlier release has made the last run, -24, 24, 1"
    })
    void changedScheduleRunsOnlyForAMissedTime(String scenario, int stampHours, int dueHours, int expectedRuns)
            throws Exception {
        Instant last = Instant.now().minus(Duration.ofHours(10));
        long revision = client.put("report", Long.toString(last.toEpochMilli()));
        client.put(
                "report/~due",
                last.plus(Duration.ofHours(stampHours)).toEpochMilli() + " "
                        + last.plus(Duration.ofHours(dueHours)).toEpochMilli() + " 0");

        try (PeriodicTask _ = start(time -> time.plusHours(1))) {
            await(() -> client.get("report").orElseThrow().modRevision() > revision);
        }

        assertThat(runs).as(scenario).hasValue(expectedRuns);
    }

    @Test
    void keyOfAnEarlierReleaseGetsItsDueTimeBeforeTheScheduleChanges() throws Exception {
        long stamp = System.currentTimeMillis() - Duration.ofHours(10).toMillis();
        long revision = client.put("report", Long.toString(stamp));
        try (PeriodicTask _ = startDaily()) {
            await(() -> client.get("report/~due").isPresent());
        }
        assertThat(client.get("report").orElseThrow().modRevision()).isEqualTo(revision);

        try (PeriodicTask _ = start(time -> time.plusHours(1))) {
            await(() -> client.get("report").orElseThrow().modRevision() > revision);
        }

        assertThat(runs).hasValue(0);
    }

    @Test
    void functionThatFailsForTheStoredTimeCountsFromNow() throws Exception {
        client.put("report", "0");

        try (PeriodicTask _ = start(time -> time.getYear() == 1970 ? time : time.plus(Duration.ofMillis(20)))) {
            await(() -> runs.get() > 0);
        }
    }

    private static boolean isUnlocked(MetaStoreClient client, String name) {
        return client.scan(name + "/").stream().allMatch(entry -> entry.leaseId() == 0);
    }

    private PeriodicTask start(UnaryOperator<ZonedDateTime> next) {
        return PeriodicTask.start(client, "report", ZONE, next::apply, runs::incrementAndGet);
    }

    private PeriodicTask startDaily() {
        return start(last -> last.plusDays(1));
    }

    @Test
    void taskRunsAtEachTimeOfItsFunctionUntilThatHasNone() throws Exception {
        List<ZonedDateTime> arguments = new CopyOnWriteArrayList<>();
        PeriodicTask task = PeriodicTask.start(
                client,
                "report",
                ZONE,
                last -> {
                    arguments.add(last);
                    return runs.get() < 3 ? last.plus(Duration.ofMillis(20)) : null;
                },
                runs::incrementAndGet);
        await(() -> runs.get() == 3 && isUnlocked(client, "report"));
        task.close();

        assertThat(runs).hasValue(3);
        assertThat(arguments).map(ZonedDateTime::getZone).containsOnly(ZONE);
    }

    @Test
    void functionMustReturnALaterTime() {
        assertRejected(
                Reason.INVALID_REQUEST,
                () -> PeriodicTask.start(client, "report", ZONE, last -> last, runs::incrementAndGet));
    }
}
