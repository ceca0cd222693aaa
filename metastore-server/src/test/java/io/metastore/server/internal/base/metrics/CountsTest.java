package io.metastore.server.internal.base.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class CountsTest {
    private static final int THREADS = 4;
    private static final int ADDS_PER_THREAD = 500_000;

    /** The spacing of the thread IDs determines whether the threads use separate slots or share one. */
    @ParameterizedTest
    @ValueSource(ints = {1, Counts.PLACES})
    void concurrentAddsAreNotLost(int idSpacing) throws InterruptedException {
        Counts counts = new Counts(3);
        Phaser together = new Phaser(THREADS);
        Runnable adding = () -> {
            together.arriveAndAwaitAdvance();
            for (int i = 0; i < ADDS_PER_THREAD; i++) {
                counts.add(0, 1);
                counts.add(2, 5);
            }
        };
        List<Thread> threads = Stream.generate(() -> new Thread(adding))
                .filter(thread -> thread.threadId() % idSpacing == 0)
                .limit(THREADS)
                .toList();
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(List.of(counts.sum(0), counts.sum(1), counts.sum(2)))
                .containsExactly((long) THREADS * ADDS_PER_THREAD, 0L, 5L * THREADS * ADDS_PER_THREAD);
    }
}
