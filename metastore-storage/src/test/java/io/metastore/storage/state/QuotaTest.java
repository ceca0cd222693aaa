package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class QuotaTest {
    private static final long HEAP_BYTES = 4 << 20;

    @ParameterizedTest
    @CsvSource({"0, 0", "200, 0", "20000, 0", "200, -1"})
    void fullMemoryEngineIsAtItsReportedQuota(int valueBytes, long configuredBytes) {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            Quota quota = state.quota(configuredBytes).within(engine, HEAP_BYTES);
            assertThat(state.dbSize()).isLessThan(quota.reportedBytes() / 10);
            assertThat(state.quota(1000).within(engine, HEAP_BYTES).reportedBytes())
                    .isEqualTo(1000);

            for (long index = 1; engine.heapBytes() < HEAP_BYTES; index++) {
                state.apply(Commands.put("k" + index + "=x" + "x".repeat(valueBytes)), index, 1);
                state.commit(index, 1);
            }

            assertThat((double) state.dbSize() / quota.reportedBytes()).isBetween(0.9, 1.1);
        }
    }
}
