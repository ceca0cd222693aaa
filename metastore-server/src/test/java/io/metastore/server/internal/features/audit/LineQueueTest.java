package io.metastore.server.internal.features.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LineQueueTest {
    private static final int LINE_BYTES = 100;

    private final AtomicInteger notifications = new AtomicInteger();
    private final LineQueue queue =
            new LineQueue(8 * (LINE_BYTES + LineQueue.OVERHEAD_BYTES), notifications::incrementAndGet);

    /** Returns how many lines fitted. */
    private long offer(int lines) {
        return IntStream.range(0, lines)
                .filter(line -> queue.offer(new byte[LINE_BYTES]))
                .count();
    }

    @Test
    void notifiesOnceAtHalfCapacityAndReusesDrainedSpace() {
        assertThat(offer(3)).isEqualTo(3);
        assertThat(notifications).hasValue(0);
        assertThat(offer(20)).isEqualTo(5);
        assertThat(notifications).hasValue(1);

        assertThat(queue.drainTo(new ByteArrayOutputStream(1), 5 * LINE_BYTES + 1))
                .isEqualTo(6);
        assertThat(offer(20)).isEqualTo(6);
        assertThat(notifications).hasValue(2);
    }
}
