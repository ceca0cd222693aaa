package io.metastore.server.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class TurnQueueTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofMillis(1);

    @Test
    void turnsFollowEachOtherEvenIfAWaiterLeaves() {
        TurnQueue queue = new TurnQueue(LONG, LONG, ForkJoinPool.commonPool());
        assertThat(queue.take(1)).isCompletedWithValue(true);
        var unused = queue.take(2);
        var third = queue.take(3);

        queue.end(2);
        assertThat(third).isNotDone();
        queue.end(1);
        assertThat(third).isCompletedWithValue(true);
    }

    @Test
    void refusedWaiterHoldsNoTurn() {
        TurnQueue queue = new TurnQueue(SHORT, LONG, ForkJoinPool.commonPool());
        assertThat(queue.take(1).join()).isTrue();
        assertThat(queue.take(2).join()).isFalse();

        queue.end(1);
        assertThat(queue.take(3).join()).isTrue();
    }

    @Test
    void turnOfACrashedHolderExpires() {
        TurnQueue queue = new TurnQueue(LONG, SHORT, ForkJoinPool.commonPool());
        assertThat(queue.take(1).join()).isTrue();

        assertThat(queue.take(2).join()).isTrue();
    }
}
