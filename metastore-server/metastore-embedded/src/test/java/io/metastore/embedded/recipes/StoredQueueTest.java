package io.metastore.embedded.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A killed member of release 29b517be left this directory, with a counter at 7 and the jobs 0 to 19, of which one is claimed. */
@Tag("long")
class StoredQueueTest {
    @Test
    void queueAndCounterOpenWhole(@TempDir Path directory) throws Exception {
        try (var zip = new ZipInputStream(getClass().getResourceAsStream("/released/29b517be-queue.zip"))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(directory.resolve(entry.getName()));
                } else {
                    Files.copy(zip, directory.resolve(entry.getName()));
                }
            }
        }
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
}
