package io.metastore.bench.driver;

import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.Latency;
import io.metastore.bench.measure.ProcessUsage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The result of one measurement period. Latency is per operation, or per event in a watch load. */
public record LoadResult(
        String name,
        long operations,
        long errors,
        Map<String, Long> errorTexts,
        Latency latency,
        CpuSample.Use cpu,
        ProcessUsage.Memory serverMemory) {

    public LoadResult {
        errorTexts = Map.copyOf(errorTexts);
    }

    /** Counts one operation for each latency. */
    public static LoadResult of(
            String name, Latency latency, Errors errors, CpuSample.Use cpu, ProcessUsage.Memory memory) {
        return new LoadResult(name, latency.count(), errors.total(), errors.byText(), latency, cpu, memory);
    }

    /** Returns this result, or throws an IllegalStateException if it has errors. */
    public LoadResult orThrow() {
        if (errors > 0) {
            throw new IllegalStateException(name + " failed: " + errorTexts);
        }
        return this;
    }

    /** Counts each failure as one more error. */
    public LoadResult withFailures(List<String> failures) {
        Map<String, Long> texts = new HashMap<>(errorTexts);
        failures.forEach(failure -> texts.merge(failure, 1L, Long::sum));
        return new LoadResult(name, operations, errors + failures.size(), texts, latency, cpu, serverMemory);
    }

    /** Counts in another unit, such as keys instead of transactions. */
    public LoadResult withOperations(long count) {
        return new LoadResult(name, count, errors, errorTexts, latency, cpu, serverMemory);
    }

    public double perSecond() {
        return perSecond(operations, cpu.nanos());
    }

    public double serverMicrosPerOperation() {
        return cpu.serverNanos() < 0 ? Double.NaN : microsPer(cpu.serverNanos(), operations);
    }

    static double perSecond(long count, long nanos) {
        return nanos == 0 ? 0 : count * 1e9 / nanos;
    }

    static double microsPer(long nanos, long count) {
        return count == 0 ? 0 : nanos / 1e3 / count;
    }
}
