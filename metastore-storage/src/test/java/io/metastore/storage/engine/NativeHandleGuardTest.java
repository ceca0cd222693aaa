package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class NativeHandleGuardTest {
    private final NativeHandleGuard guard = new NativeHandleGuard();

    /** Two who close a database at the same time crash the process. */
    @Test
    void whoClosesWaitsForTheOneWhoHasTheGateForHimself() {
        assertThat(guard.exclude(Duration.ZERO)).isTrue();
        assertThat(guard.close()).isTrue();
        assertThat(guard.awaitNoUsers(Duration.ofMillis(1))).isFalse();

        guard.endExclusion();

        assertThat(guard.awaitNoUsers(Duration.ZERO)).isTrue();
    }
}
