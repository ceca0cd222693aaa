package io.metastore.bench.driver;

import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Latency;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.ProcessUsage;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The result of one measurement period. Latency is per operation, or per event in a watch load. */
public record LoadResult(
        String name,
        long operations,
        long responseBytes,
        long errors,
        Map<String, Long> errorTexts,
        Latency latency,
        CpuSample.Use cpu,
        ProcessUsage.Memory serverMemory,
        Map<String, Object> more) {

    // The keys of toMap that comparisons read.
    public static final String PER_SECOND = "per_second";
    public static final String P99 = "p99_us";
    public static final String ERRORS = "errors";
    public static final String SERVER_CPU = "server_cpu_us_per_op";
    public static final String CLIENT_CPU = "client_cpu_us_per_op";
    public static final String FOREIGN_CPU = "foreign_cpu_share";
    public static final String RSS = "server_rss_bytes";

    /** The key in {@link #more} for the longest time without a successful put, in milliseconds. */
    public static final String LONGEST_STALL = "longest_silence_ms";

    private static final double MIN_SHOWN_MICROS = 0.05;

    public LoadResult {
        errorTexts = Map.copyOf(errorTexts);
    }

    /** Counts one operation for each latency. */
    public static LoadResult of(
            String name, Latency latency, long bytes, Errors errors, CpuSample.Use cpu, ProcessUsage.Memory memory) {
        return new LoadResult(
                name, latency.count(), bytes, errors.total(), errors.byText(), latency, cpu, memory, Map.of());
    }

    /** Returns a number from {@link #more}, or NaN. */
    public double detail(String key) {
        return Json.number(more, key);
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
        return new LoadResult(
                name, operations, responseBytes, errors + failures.size(), texts, latency, cpu, serverMemory, more);
    }

    /** Counts in another unit, such as keys instead of transactions. */
    public LoadResult withOperations(long count) {
        return new LoadResult(name, count, responseBytes, errors, errorTexts, latency, cpu, serverMemory, more);
    }

    public LoadResult with(Map<String, Object> details) {
        return new LoadResult(name, operations, responseBytes, errors, errorTexts, latency, cpu, serverMemory, details);
    }

    public double perSecond() {
        return perSecond(operations, cpu.nanos());
    }

    public double megabytesPerSecond() {
        return perSecond(responseBytes, cpu.nanos()) / 1e6;
    }

    public double serverMicrosPerOperation() {
        return cpu.serverNanos() < 0 ? Double.NaN : microsPer(cpu.serverNanos(), operations);
    }

    public double clientMicrosPerOperation() {
        return microsPer(cpu.clientNanos(), operations);
    }

    /** Returns CPU per operation by thread name, highest first; empty if the server process is unknown. */
    Map<String, Double> threadMicrosPerOperation() {
        Map<String, Double> micros = new LinkedHashMap<>();
        cpu.serverThreads().entrySet().stream()
                .filter(thread -> thread.getValue() > 0)
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .forEach(thread -> micros.put(thread.getKey(), microsPer(thread.getValue(), operations)));
        return micros;
    }

    static double perSecond(long count, long nanos) {
        return nanos == 0 ? 0 : count * 1e9 / nanos;
    }

    static double microsPer(long nanos, long count) {
        return count == 0 ? 0 : nanos / 1e3 / count;
    }

    public Map<String, Object> toMap() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", name);
        map.put("seconds", cpu.nanos() / 1e9);
        map.put("operations", operations);
        map.put(PER_SECOND, perSecond());
        map.put("reply_mb_per_second", megabytesPerSecond());
        map.put("p50_us", latency.p50Micros());
        map.put(P99, latency.p99Micros());
        map.put("p999_us", latency.p999Micros());
        map.put("max_us", latency.maxMicros());
        map.put(ERRORS, errors);
        map.put("error_texts", errorTexts);
        map.put(SERVER_CPU, serverMicrosPerOperation());
        map.put("server_cpu_us_per_op_by_thread", threadMicrosPerOperation());
        map.put(CLIENT_CPU, clientMicrosPerOperation());
        map.put(FOREIGN_CPU, cpu.foreignShare());
        if (serverMemory.isKnown()) {
            map.put(RSS, serverMemory.residentBytes());
            map.put("server_rss_anonymous_bytes", serverMemory.anonymousBytes());
            map.put("server_rss_peak_bytes", serverMemory.peakBytes());
        }
        map.putAll(more);
        return map;
    }

    /** Formats the result for the terminal. */
    public String toText() {
        StringBuilder text = new StringBuilder();
        line(
                text,
                "%s: %.0f operations/s (%d in %.1f s), %.1f MB/s of responses",
                name,
                perSecond(),
                operations,
                cpu.nanos() / 1e9,
                megabytesPerSecond());
        line(
                text,
                "  latency us: p50 %.0f  p99 %.0f  p99.9 %.0f  max %.0f",
                latency.p50Micros(),
                latency.p99Micros(),
                latency.p999Micros(),
                latency.maxMicros());
        line(
                text,
                "  CPU us/operation: server %s  client %.2f;  foreign CPU %s",
                Numbers.format("%.1f", serverMicrosPerOperation()),
                clientMicrosPerOperation(),
                Numbers.format("%.1f %%", cpu.foreignShare() * 100));
        threadMicrosPerOperation().forEach((thread, micros) -> {
            if (micros >= MIN_SHOWN_MICROS) {
                line(text, "    %-15s %.2f", thread, micros);
            }
        });
        line(
                text,
                "  server memory MiB: resident %s  anonymous %s  peak %s",
                Numbers.format("%.0f", serverMemory.residentMebibytes()),
                Numbers.format("%.0f", serverMemory.anonymousMebibytes()),
                Numbers.format("%.0f", serverMemory.peakMebibytes()));
        more.forEach((key, value) -> line(text, "  %s: %s", key, value));
        line(text, "  errors: %d", errors);
        errorTexts.forEach((message, count) -> line(text, "    %d x %s", count, message));
        return text.toString();
    }

    private static void line(StringBuilder text, String format, Object... args) {
        text.append(String.format(Locale.ROOT, format, args)).append('\n');
    }
}
