package io.metastore.embedded;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class RetentionTest {
    /** The memory budget in bytes. The in-memory engine gets a quarter of it. */
    private static final int BUDGET = 32 << 20;

    private static final int QUOTA = BUDGET / 4;
    private static final byte[] VALUE = new byte[64 << 10];

    @TempDir
    Path directory;

    @Test
    void defaultStoreAcceptsWritesOfTenTimesItsQuota() {
        try (MetaStore store = MetaStore.inMemory().start()) {
            store.client().put("kept", "v");
            overwrite(store, 10 * (64L << 20));
            assertThat(store.client().get("kept")).isPresent();
        }
    }

    @Test
    void onDiskStoreAcceptsConcurrentWritesOfTenTimesItsQuota() {
        try (MetaStore store = MetaStore.onDisk(directory)
                .flags("--quota-backend-bytes=" + QUOTA, "--unsafe-no-fsync")
                .start()) {
            for (int round = 0; round < 10 * QUOTA / VALUE.length / 8; round++) {
                IntStream.range(0, 8)
                        .mapToObj(i -> store.client().async().commit(Txn.of(Op.put("k" + i, VALUE))))
                        .toList()
                        .forEach(CompletableFuture::join);
            }
            assertThat(store.client().admin().status().sizeBytes()).isLessThan(QUOTA);
        }
    }

    @Test
    void clusterThatIsFullOfLiveDataRecoversAfterADelete() throws Exception {
        try (TestCluster cluster = TestCluster.builder()
                .members(3)
                .auth(true)
                .memoryBudget(BUDGET)
                .flags("--auto-compaction-mode=quota")
                .start()) {
            MetaStoreClient client = cluster.client();
            assertFull(() -> IntStream.range(0, 200).forEach(i -> client.put("k" + i, VALUE)));

            assertThat(client.deletePrefix("k")).isGreaterThan(100);

            await(() -> cluster.members().stream()
                    .allMatch(member -> member.client().admin().status().sizeInUseBytes() < QUOTA / 2));
            await(() -> client.admin().alarms().isEmpty());
            assertThat(client.putIfAbsent("k", VALUE)).isTrue();
        }
    }

    @Test
    void explicitSettingsKeepHistoryUntilARestartWithDefaults() {
        for (MetaStore.Builder builder : List.of(
                MetaStore.inMemory().retainHistory(Duration.ofHours(1)),
                MetaStore.inMemory(directory).retainAllHistory())) {
            try (MetaStore store = builder.memoryBudget(BUDGET).start()) {
                assertFull(() -> overwrite(store, 2 * QUOTA));
            }
        }
        try (MetaStore store =
                MetaStore.inMemory(directory).memoryBudget(BUDGET).start()) {
            assertThat(store.client().putIfAbsent("new", VALUE)).isTrue();
        }
    }

    @Test
    void rejectsInvalidRetentions() {
        assertThatThrownBy(() -> MetaStore.inMemory().retainHistory(Duration.ZERO))
                .hasMessageContaining("at least a second");
        assertThatThrownBy(
                        MetaStore.inMemory().flags("--auto-compaction-mode=quota", "--auto-compaction-retention=1h")
                                ::start)
                .hasMessageContaining("takes no --auto-compaction-retention");
    }

    private static void overwrite(MetaStore store, long bytes) {
        for (long written = 0; written < bytes; written += VALUE.length) {
            store.client().put("k", VALUE);
        }
    }

    private static void assertFull(ThrowingCallable writes) {
        assertThatThrownBy(writes).hasFieldOrPropertyWithValue("reason", Reason.NO_SPACE);
    }
}
