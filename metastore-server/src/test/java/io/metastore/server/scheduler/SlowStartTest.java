package io.metastore.server.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class SlowStartTest {
    private long now;
    private final EmbeddedChannel listener = new EmbeddedChannel(new SlowStart(1, () -> now, nanos -> now += nanos));

    @Test
    void smallBurstsAreNotDelayed() {
        for (int i = 0; i < 10; i++) {
            assertThat(millisToAccept(4)).isZero();
        }
    }

    @Test
    void everyBurstIsPacedForABoundedTime() {
        assertThat(millisToAccept(10_000)).isBetween(400L, 500L);
        assertThat(millisToAccept(10_000)).isBetween(400L, 500L);
        assertThat(listener.inboundMessages()).hasSize(20_000);
    }

    private long millisToAccept(int connections) {
        now += 10_000_000;
        long start = now;
        for (int i = 0; i < connections; i++) {
            listener.writeInbound(i);
        }
        return (now - start) / 1_000_000;
    }
}
