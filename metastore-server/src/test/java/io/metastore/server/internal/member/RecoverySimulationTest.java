package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@link SimulatedRecoveries}. {@code -Drecovery.sequences} sets the number of sequences, and {@code -Dseed=N
 * -Drecovery.sequences=1} repeats one.
 */
@Timeout(600)
@Tag("long")
class RecoverySimulationTest {
    private static final long SEED = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);
    private static final int SEQUENCES = Integer.getInteger("recovery.sequences", 150);

    @Test
    void noRevisionRepeatsAndNoLeaseExpiresEarly(@TempDir Path directory) throws IOException {
        System.out.println("seeds from " + SEED);
        for (long seed = SEED; seed < SEED + SEQUENCES; seed++) {
            assertThat(new SimulatedRecoveries(seed, directory).run()).isEmpty();
        }
    }
}
