package io.metastore.bench.driver;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.measure.Latency;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.HdrHistogram.Histogram;

/** Records the latencies and errors of one run. Written in the client's serial context and read after the run. */
public final class Recorder {
    private final Histogram operations = Latency.newHistogram();
    private final Histogram interval = Latency.newHistogram();
    private final Map<CallKind, Histogram> calls = new EnumMap<>(CallKind.class);
    private final Errors errors = new Errors();

    void call(CallKind kind, long nanos) {
        Latency.record(calls.computeIfAbsent(kind, _ -> Latency.newHistogram()), nanos);
    }

    void operation(long startNanos, long nowNanos) {
        Latency.record(operations, nowNanos - startNanos);
        Latency.record(interval, nowNanos - startNanos);
    }

    /** Returns the latency of the operations that completed since the previous call. */
    Latency cutInterval() {
        Latency latency = Latency.of(interval);
        interval.reset();
        return latency;
    }

    /** Returns the number of successful operations. */
    public long operations() {
        return operations.getTotalCount();
    }

    public Latency operationLatency() {
        return Latency.of(operations);
    }

    public boolean hasRecorded(CallKind kind) {
        return calls.containsKey(kind);
    }

    public Latency callLatency(CallKind kind) {
        return Latency.of(Objects.requireNonNull(calls.get(kind), "no call of that kind completed"));
    }

    /** Returns the number of successful calls, including those of operations that failed later. */
    public long calls() {
        return calls.values().stream().mapToLong(Histogram::getTotalCount).sum();
    }

    public Errors errors() {
        return errors;
    }
}
