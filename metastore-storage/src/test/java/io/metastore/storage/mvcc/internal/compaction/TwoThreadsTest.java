package io.metastore.storage.mvcc.internal.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TwoThreadsTest {
    @Test
    void returnsResultsInOrder() {
        assertThat(TwoThreads.map(1000, task -> task)).hasSize(1000).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void rethrowsAFailureOnceNoTaskRuns() {
        CancellationException cancelled = new CancellationException();
        AtomicInteger running = new AtomicInteger();

        assertThatThrownBy(() -> TwoThreads.map(1_000_000, task -> {
                    if (task == 20) {
                        throw cancelled;
                    }
                    running.incrementAndGet();
                    LockSupport.parkNanos(1_000_000);
                    return running.decrementAndGet();
                }))
                .isSameAs(cancelled);
        assertThat(running).hasValue(0);
    }
}
