package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SnapshotRefreshTest {
    private boolean outdated = true;
    private long now;
    private CompletableFuture<Void> snapshot = new CompletableFuture<>();
    private final SnapshotRefresh refresh = new SnapshotRefresh(() -> outdated, () -> snapshot, () -> now);

    @Test
    void aRecentSnapshotIsSentAtOnce() {
        outdated = false;
        assertThat(refresh.refresh()).isCompleted();
    }

    @Test
    void aSlowSnapshotIsSentEvenIfItIsAlreadyOutdated() {
        assertThat(refresh.refresh()).isNotDone().isSameAs(refresh.refresh());
        now += Duration.ofMinutes(1).toNanos();
        snapshot.complete(null);
        snapshot = new CompletableFuture<>();
        assertThat(refresh.refresh()).isCompleted();

        now += Duration.ofMinutes(1).toNanos();
        assertThat(refresh.refresh()).isNotDone();
    }

    @Test
    void theOldSnapshotIsSentIfNoNewOneCanBeTaken() {
        CompletableFuture<Void> refreshed = refresh.refresh();
        snapshot.completeExceptionally(new IllegalStateException("busy"));
        assertThat(refreshed).isCompleted();
    }
}
