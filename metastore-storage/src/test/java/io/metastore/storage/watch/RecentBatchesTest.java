package io.metastore.storage.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RecentBatchesTest {
    private final RecentBatches recent = new RecentBatches(2 << 20);
    private long revision;

    private void publish(int batches) {
        for (int i = 0; i < batches; i++, revision++) {
            recent.add(new Batch(revision, revision + 1, List.of(), 10_000, List.of(), false));
        }
    }

    @Test
    void retainsMuchOnlyWhileAWatcherCatchesUp() {
        publish(100);
        assertThat(recent.coversRevision(revision - 50)).isFalse();
        publish(100);
        assertThat(recent.coversRevision(revision - 50)).isTrue();
        publish(2000);
        assertThat(recent.coversRevision(revision - 50)).isFalse();
        assertThat(recent.coversRevision(revision - 2)).isTrue();
    }
}
