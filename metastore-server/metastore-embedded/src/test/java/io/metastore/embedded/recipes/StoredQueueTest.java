package io.metastore.embedded.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the directories that killed members of earlier releases left. */
@Tag("long")
class StoredQueueTest {
    @TempDir
    Path directory;

    /** The directory has a counter at 7 and the jobs 0 to 19, of which one is claimed. */
    @Test
    void queueAndCounterOpenWhole() throws Exception {
        unpack("29b517be");
        try (MetaStore store =
                        MetaStore.inMemory(directory.resolve("queue.etcd")).start();
                WorkQueue queue = WorkQueue.on(store.client(), "mail/")) {
            List<Integer> jobs = new ArrayList<>();
            while (queue.size() > 0) {
                try (Claim job = queue.take()) {
                    assertThat(job.complete()).isTrue();
                    jobs.add(Integer.valueOf(job.value()));
                }
            }

            assertThat(jobs)
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.range(0, 20).boxed().toList());
            assertThat(Counter.on(store.client(), "orders").increment()).isEqualTo(8);
        }
    }

    /** The directory has a job in each state. The delayed one is due in a hundred years. */
    @Test
    void attemptsDelaysAndDeadLettersOpenWhole() throws Exception {
        unpack("7962b72e");
        try (MetaStore store =
                        MetaStore.inMemory(directory.resolve("queue.etcd")).start();
                WorkQueue queue = WorkQueue.on(store.client(), "mail/");
                WorkQueue dead = queue.deadLetters()) {
            Map<String, Integer> attempts = new HashMap<>();
            while (attempts.size() < 3) {
                try (Claim job = queue.poll(Duration.ofSeconds(60)).orElseThrow()) {
                    assertThat(job.complete()).isTrue();
                    attempts.put(job.value(), job.attempt());
                }
            }

            assertThat(attempts).isEqualTo(Map.of("failed", 2, "claimed", 2, "free", 1));
            assertThat(queue.poll(Duration.ofMillis(100))).isEmpty();
            assertThat(store.client().get("mail/jobs/later")).isPresent();
            try (Claim letter = dead.poll(Duration.ofSeconds(60)).orElseThrow()) {
                assertThat(letter.value()).isEqualTo("dead");
                assertThat(String.valueOf(letter.error())).contains("no such address");
            }
        }
    }

    /** The directory has two dead letters of the job 42, and a task that has run once and is next due in the year 2200. */
    @Test
    void lettersOfOneJobAndComputedScheduleOpenWhole() throws Exception {
        unpack("e43afdd2");
        ZonedDateTime due = ZonedDateTime.of(2200, 1, 1, 0, 0, 0, 0, ZoneOffset.UTC);
        try (MetaStore store =
                        MetaStore.inMemory(directory.resolve("queue.etcd")).start();
                WorkQueue queue = WorkQueue.on(store.client(), "pay/")) {
            CompletableFuture<ZonedDateTime> lastRun = new CompletableFuture<>();
            AtomicInteger runs = new AtomicInteger();
            UnaryOperator<ZonedDateTime> next = last -> {
                if (last.isBefore(ZonedDateTime.parse("2027-01-09T15:00Z"))) {
                    lastRun.complete(last);
                }
                return due;
            };
            try (var _ = PeriodicTask.start(store.client(), "report", ZoneOffset.UTC, next, runs::incrementAndGet)) {
                assertThat(lastRun.get(60, TimeUnit.SECONDS)).isAfter("2027-01-09T14:00Z");
            }
            assertThat(runs).hasValue(0);

            List<String> replayed = new ArrayList<>();
            for (DeadLetter letter : queue.listDeadLetters().toList()) {
                assertThat(letter.error()).contains("declined");
                assertThat(queue.replay(letter.id())).isTrue();
                try (Claim job = queue.poll(Duration.ofSeconds(60)).orElseThrow()) {
                    replayed.add(job.value());
                    assertThat(job.complete()).isTrue();
                }
            }
            assertThat(replayed).containsExactlyInAnyOrder("first", "second");
        }
    }

    private void unpack(String release) throws IOException {
        try (var zip = new ZipInputStream(getClass().getResourceAsStream("/released/" + release + "-queue.zip"))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(directory.resolve(entry.getName()));
                } else {
                    Files.copy(zip, directory.resolve(entry.getName()));
                }
            }
        }
    }
}
