package io.metastore.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GuardedWorkerTest {
    private final List<Runnable> queued = new ArrayList<>();
    private final GuardedWorker worker = new GuardedWorker(queued::add);

    @Test
    void dropsJobsUntilTheRunningOneHasCompletedOrFailed() {
        worker.offer(() -> {
            throw new IllegalStateException();
        });
        worker.offer(() -> {});
        assertThat(queued).hasSize(1);

        assertThatIllegalStateException().isThrownBy(queued.get(0)::run);

        worker.offer(() -> {});
        assertThat(queued).hasSize(2);
    }
}
