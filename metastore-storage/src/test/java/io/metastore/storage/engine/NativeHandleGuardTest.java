package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class NativeHandleGuardTest {
    private final NativeHandleGuard guard = new NativeHandleGuard();

    /** Closing a database from two threads at once crashes the process. */
    @Test
    void closeWaitsForExclusiveHolder() {
        assertThat(guard.exclude(Duration.ZERO)).isTrue();
        assertThat(guard.close()).isTrue();
        assertThat(guard.awaitNoUsers(Duration.ofMillis(1))).isFalse();

        guard.endExclusion();

        assertThat(guard.awaitNoUsers(Duration.ZERO)).isTrue();
    }
}
