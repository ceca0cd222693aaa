package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.QueueFullException;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.testing.Ports;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class FullStoreTest {
    private static final int BUDGET = 32 << 20;
    private static final byte[] VALUE = new byte[64 << 10];

    @Test
    void producersAreRefusedWhileConsumersCanStillWrite() throws Exception {
        try (MetaStore store = MetaStore.inMemory().memoryBudget(BUDGET).start();
                WorkQueue queue = WorkQueue.on(store.client(), "q/")) {
            MetaStoreClient client = store.client();
            assertThatThrownBy(() -> IntStream.range(0, 200).forEach(i -> queue.add(VALUE)))
                    .isInstanceOf(QueueFullException.class);
            assertThat(client.admin().alarms()).isEmpty();
            long backlog = queue.size();

            WorkQueue next = WorkQueue.on(client, "next/");
            queue.consume(2, job -> job.complete(tx -> next.add(tx, job.id(), "paid")));
            await(() -> queue.size() == 0);

            assertThat(next.size()).isEqualTo(backlog).isGreaterThan(100);
            assertThat(next.add(VALUE)).as("after a compaction").isNotEmpty();
        }
    }

    @Test
    void compactionWithoutDefragmentationAdmitsJobsAgain(@TempDir Path directory) throws Exception {
        try (MetaStore store = MetaStore.onDisk(directory)
                        .retainAllHistory()
                        .flags("--quota-backend-bytes=1000000")
                        .start();
                WorkQueue queue = WorkQueue.on(store.client(), "q/")) {
            MetaStoreClient client = store.client();
            assertThatThrownBy(() -> IntStream.range(0, 200).forEach(i -> queue.add(VALUE)))
                    .isInstanceOf(QueueFullException.class);

            client.deletePrefix("q/");
            client.compact(client.put("k", ""));
            await(() -> client.admin().status().sizeInUseBytes() < 100_000);

            assertThat(queue.add(VALUE)).isNotEmpty();
        }
    }

    /** Like the server by default, this member never compacts, so the alarm stays. */
    @Test
    void storeThatOtherKeysHaveFilledDrainsAndDeletes(@TempDir Path directory) throws Exception {
        URI url = Ports.freeUrl();
        try (MetaStore store = MetaStore.onDisk(directory)
                        .listen(url)
                        .retainAllHistory()
                        .flags("--quota-backend-bytes=1000000")
                        .start();
                RemoteClient client = MetaStore.connect(List.of(url));
                WorkQueue queue = WorkQueue.on(client, "q/")) {
            IntStream.range(0, 20).forEach(i -> store.client().put("q/jobs/" + i, ""));
            assertRejected(Reason.NO_SPACE, () -> IntStream.range(0, 100).forEach(i -> client.put("k" + i, VALUE)));

            queue.take().close();
            queue.consume(2, job -> {});
            await(() -> queue.size() == 0);
            client.transact(tx -> {
                tx.delete("k0");
                return true;
            });

            assertThat(client.get("k0")).isEmpty();
            assertThat(client.admin().alarms()).isNotEmpty();
            assertThatThrownBy(() -> queue.add("job")).isInstanceOf(QueueFullException.class);
            assertRejected(Reason.NO_SPACE, () -> Counter.on(client, "n").increment());
            assertRejected(Reason.NO_SPACE, () -> client.grantLease(Duration.ofMinutes(1)));
        }
    }
}
