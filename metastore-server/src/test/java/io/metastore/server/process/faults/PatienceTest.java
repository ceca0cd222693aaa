package io.metastore.server.process.faults;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PatienceTest {

    private final AtomicLong nanos = new AtomicLong();
    private final Patience patience = new Patience(ofSeconds(30), nanos::get);
    private final List<Duration> given = new ArrayList<>();

    @Test
    void eachWaitGetsFullTimeoutWhileAllSucceed() {
        waitFor(ofSeconds(29), true);
        waitFor(ofSeconds(29), true);

        assertThat(given).containsExactly(ofSeconds(30), ofSeconds(30));
    }

    @Test
    void expiredTimeoutIsNotWaitedForAgain() {
        waitFor(ofSeconds(30), false);
        waitFor(ofSeconds(1), true);
        waitFor(ofSeconds(2), false);

        assertThat(given).containsExactly(ofSeconds(30), Patience.LITTLE, Patience.LITTLE);
    }

    @Test
    void waitThatFailsEarlyLeavesRemainderToLaterWaits() {
        waitFor(ofSeconds(4), false);
        waitFor(ofSeconds(1), true);

        assertThat(given).containsExactly(ofSeconds(30), ofSeconds(26));
    }

    private void waitFor(Duration taking, boolean comes) {
        boolean came = patience.suffices(time -> {
            given.add(time);
            nanos.addAndGet(taking.toNanos());
            return comes;
        });
        assertThat(came).isEqualTo(comes);
    }
}
