package io.metastore.embedded.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
