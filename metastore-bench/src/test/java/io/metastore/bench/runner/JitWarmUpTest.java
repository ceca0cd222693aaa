package io.metastore.bench.runner;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.Latency;
import io.metastore.bench.measure.ProcessUsage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JitWarmUpTest {
    /** Returns a result that claims to cover an hour, so that this JVM's own JIT time is negligible. */
    private static LoadResult compiling(long minutes) {
        Map<String, Long> threads =
                Map.of("C2 CompilerThre", Duration.ofMinutes(minutes).toNanos());
        CpuSample.Use cpu = new CpuSample.Use(Duration.ofHours(1).toNanos(), 0, 0, 0, threads);
        return new LoadResult("get", 1, 0, Map.of(), new Latency(1, 1, 1, 1, 1, 1), cpu, ProcessUsage.Memory.UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource({"3600, 1", "0, 3"})
    void stopsWhenTheCompilerIsIdleOrTimeIsUp(long limitSeconds, int unusedWindows) {
        Queue<Long> minutes = new ArrayDeque<>(List.of(50L, 20L, 1L, 0L));
        JitWarmUp.run(Duration.ofSeconds(limitSeconds), () -> compiling(minutes.remove()));
        assertThat(minutes).hasSize(unusedWindows);
    }
}
