package io.metastore.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackoffTest {
    private final Backoff backoff = new Backoff(Duration.ofNanos(10), Duration.ofNanos(50));

    @Test
    void doublesUpToTheMaximumUntilReset() {
        assertThat(Stream.generate(backoff::next).limit(5).map(Duration::toNanos))
                .containsExactly(10L, 20L, 40L, 50L, 50L);
        assertThat(backoff.isReset()).isFalse();

        backoff.reset();

        assertThat(backoff.isReset()).isTrue();
        assertThat(backoff.next()).hasNanos(10);
    }

    @Test
    void startsOverAfterTenMaximumPausesWithoutAFailure() {
        assertThat(backoff.nextNanos(0)).isEqualTo(10);
        assertThat(backoff.nextNanos(500)).isEqualTo(20);
        assertThat(backoff.nextNanos(1001)).isEqualTo(10);
    }
}
