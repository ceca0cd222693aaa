package io.metastore.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ApplyLagTest {
    private static final long MILLI = 1_000_000;

    private final ApplyLag lag = new ApplyLag(10, 0);

    @Test
    void isTheAgeOfTheOldestUnappliedCommit() {
        lag.committed(10, 0);
        assertThat(lag.nanos(100 * MILLI)).isZero();

        lag.committed(20, 100 * MILLI);
        lag.committed(30, 300 * MILLI);
        lag.applied(19);
        assertThat(lag.nanos(500 * MILLI)).isEqualTo(400 * MILLI);
        lag.applied(20);
        assertThat(lag.nanos(500 * MILLI)).isEqualTo(200 * MILLI);
        lag.applied(30);
        assertThat(lag.nanos(500 * MILLI)).isZero();
    }

    @Test
    void keepsFewSamplesWhileApplyHangsForADay() {
        long day = 86_400_000;
        for (long millis = 0; millis < day; millis += 100) {
            lag.committed(11 + millis, millis * MILLI);
        }

        assertThat(lag.nanos(day * MILLI)).isEqualTo(day * MILLI);
        assertThat(lag.sampleCount()).isLessThan(500);
    }
}
