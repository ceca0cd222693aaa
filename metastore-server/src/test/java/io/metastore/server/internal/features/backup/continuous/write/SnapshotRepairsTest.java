package io.metastore.server.internal.features.backup.continuous.write;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SnapshotRepairsTest {
    private static final Duration DAY = Duration.ofDays(1);

    private final SnapshotLoop.Repairs repairs = new SnapshotLoop.Repairs();
    private long now;

    @Test
    void repeatedLossesBackOffToAnHourAndStartOverAfterAQuietDay() {
        assertThat(pausesAfterLosses(DAY))
                .startsWith(Duration.ofMillis(250), Duration.ofMillis(500))
                .isSorted()
                .endsWith(Duration.ofHours(1));

        now += DAY.toNanos();
        assertThat(pauseAfterLoss(DAY)).isEqualTo(Duration.ofMillis(250));
    }

    @Test
    void lossNeverPostponesAScheduledSnapshot() {
        Duration interval = Duration.ofMinutes(10);
        assertThat(pausesAfterLosses(interval)).isSorted().endsWith(interval);
    }

    private List<Duration> pausesAfterLosses(Duration interval) {
        return Stream.generate(() -> pauseAfterLoss(interval)).limit(40).toList();
    }

    private Duration pauseAfterLoss(Duration interval) {
        long lost = now;
        now = repairs.dueNanos(lost, lost + interval.toNanos());
        return Duration.ofNanos(now - lost);
    }
}
