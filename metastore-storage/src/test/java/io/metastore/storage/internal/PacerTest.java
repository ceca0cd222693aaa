package io.metastore.storage.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PacerTest {
    private long nanos;
    private long requests;
    private long lateNanos;
    private final Pacer pacer = new Pacer(() -> requests, () -> nanos, rest -> nanos += rest + lateNanos);

    private long millisForOneSecondOfWork(int requestsPerStep) {
        long start = nanos;
        for (int step = 0; step < 10_000; step++) {
            nanos += 100_000;
            requests += requestsPerStep;
            pacer.pace();
        }
        return (nanos - start) / 1_000_000;
    }

    @Test
    void runsAtFullSpeedWithoutClients() {
        assertThat(millisForOneSecondOfWork(0)).isEqualTo(1000);
        requests++;
        assertThat(millisForOneSecondOfWork(0)).isBetween(1030L, 1050L);
        assertThat(millisForOneSecondOfWork(0)).isEqualTo(1000);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 10_000_000})
    void keepsFourFifthsOfItsSpeedEvenIfItWakesLate(long late) {
        lateNanos = late;
        assertThat(millisForOneSecondOfWork(100)).isBetween(1240L, 1265L);
    }
}
