package io.metastore.bench.driver;

import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.ProcessUsage;
import java.util.List;
import java.util.Map;

/**
 * The measurements of one run of a {@link WorkerPool}.
 *
 * @param failures the reasons why the run did not complete as planned
 */
public record Phase(
        String name, Recorder recorder, CpuSample.Use cpu, List<Map<String, Object>> timeline, List<String> failures) {

    public double perSecond(long count) {
        return LoadResult.perSecond(count, cpu.nanos());
    }

    /** Summarizes the run. Each failure counts as one error. */
    public LoadResult toResult(ProcessUsage.Memory serverMemory) {
        return LoadResult.of(name, recorder.operationLatency(), recorder.errors(), cpu, serverMemory)
                .withFailures(failures);
    }
}
