package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;

class SnapshotRefreshTest {
    private boolean outdated = true;
    private long now;
    private CompletableFuture<Void> snapshot = new CompletableFuture<>();
    private final SnapshotRefresh refresh =
            new SnapshotRefresh(() -> outdated, () -> snapshot, () -> now, ForkJoinPool.commonPool());

    @Test
    void aRecentSnapshotIsSentAtOnce() {
        outdated = false;
        assertThat(refresh.refresh()).isEmpty();
    }

    @Test
    void theOldSnapshotIsNotSentIfItsReplacementCompletesAtOnce() {
        snapshot.complete(null);
        assertThat(refresh.refresh().orElseThrow()).isCompleted();
        assertThat(refresh.refresh()).isEmpty();
    }

    @Test
    void aSlowSnapshotIsSentEvenIfItIsAlreadyOutdated() {
        assertThat(refresh.refresh().orElseThrow())
                .isNotDone()
                .isSameAs(refresh.refresh().orElseThrow());
        now += Duration.ofMinutes(1).toNanos();
        snapshot.complete(null);
        snapshot = new CompletableFuture<>();
        assertThat(refresh.refresh()).isEmpty();

        now += Duration.ofMinutes(1).toNanos();
        assertThat(refresh.refresh().orElseThrow()).isNotDone();
    }

    @Test
    void theOldSnapshotIsSentIfNoNewOneCanBeTaken() {
        CompletableFuture<Void> refreshed = refresh.refresh().orElseThrow();
        snapshot.completeExceptionally(new IllegalStateException("busy"));
        assertThat(refreshed).isCompleted();
    }
}
