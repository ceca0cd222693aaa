package io.metastore.bench.workload;

import com.google.common.base.Throwables;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAccumulator;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Counts the operations of one run, and records the latency of those that succeed. Thread-safe. */
final class Tally {
    private final Map<String, Histogram> latencies = new ConcurrentSkipListMap<>();
    private final AtomicLong failures = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
    private final long startNanos = System.nanoTime();
    private final LongAccumulator elapsedNanos = new LongAccumulator(Math::max, 0);
    private long expectedEvents;
    private @Nullable Histogram eventLatency;

    void succeed(String kind, long nanos) {
        lastedUntil(System.nanoTime());
        latencies.computeIfAbsent(kind, _ -> new ConcurrentHistogram(3)).recordValue(nanos);
    }

    void fail(Throwable cause) {
        lastedUntil(System.nanoTime());
        failures.incrementAndGet();
        firstFailure.compareAndSet(null, cause);
    }

    /** The run ends with its last response or event, whenever the caller notices that. */
    void lastedUntil(long nanoTime) {
        elapsedNanos.accumulate(nanoTime - startNanos);
    }

    /** Must follow the workers. */
    void events(long expected, Histogram putToEvent) {
        expectedEvents = expected;
        eventLatency = putToEvent;
    }

    long successes() {
        return latencies.values().stream().mapToLong(Histogram::getTotalCount).sum();
    }

    Optional<String> failure() {
        return Optional.ofNullable(firstFailure.get())
                .map(first -> failures + " failed, the first with " + Throwables.getRootCause(first));
    }

    Map<String, Double> figures() {
        double seconds = elapsedNanos.get() / 1e9;
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("operations", (double) successes());
        figures.put("failures", failures.doubleValue());
        figures.put("seconds", seconds);
        figures.put("per-s", successes() / seconds);
        Histogram all = new Histogram(3);
        latencies.values().forEach(all::add);
        addLatency("", all, figures);
        if (latencies.size() > 1) {
            latencies.forEach((kind, latency) -> {
                figures.put(kind + "-operations", (double) latency.getTotalCount());
                addLatency(kind + "-", latency, figures);
            });
        }
        if (eventLatency != null) {
            figures.put("events-expected", (double) expectedEvents);
            figures.put("events", (double) eventLatency.getTotalCount());
            figures.put("events-percent", 100.0 * eventLatency.getTotalCount() / expectedEvents);
            figures.put("events-per-s", eventLatency.getTotalCount() / seconds);
            addLatency("event-", eventLatency, figures);
        }
        return figures;
    }

    private static void addLatency(String prefix, Histogram nanos, Map<String, Double> figures) {
        if (nanos.getTotalCount() > 0) {
            figures.put(prefix + "mean-ms", nanos.getMean() / 1e6);
            figures.put(prefix + "p50-ms", nanos.getValueAtPercentile(50) / 1e6);
            figures.put(prefix + "p99-ms", nanos.getValueAtPercentile(99) / 1e6);
            figures.put(prefix + "max-ms", nanos.getMaxValue() / 1e6);
        }
    }
}
