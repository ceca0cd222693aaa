package io.metastore.spring;

import io.metastore.embedded.metrics.MetricsSink;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.Function;

/** Keeps the series of a member or client that starts before the application has a registry. Thread-safe. */
final class DeferredMetrics implements MetricsSink {
    /** The registration of each series, and the actions that remove it from the sinks. */
    private final Map<Function<MetricsSink, Runnable>, List<Runnable>> series = new LinkedHashMap<>();

    private final List<MetricsSink> sinks = new ArrayList<>();

    /** Publishes all present and future series in this sink too. */
    synchronized void publishTo(MetricsSink sink) {
        sinks.add(sink);
        series.forEach((registration, removals) -> removals.add(registration.apply(sink)));
    }

    @Override
    public synchronized Runnable register(
            Kind kind, String name, String description, Map<String, String> tags, DoubleSupplier value) {
        Function<MetricsSink, Runnable> registration = sink -> sink.register(kind, name, description, tags, value);
        List<Runnable> removals =
                new ArrayList<>(sinks.stream().map(registration).toList());
        series.put(registration, removals);
        return () -> {
            synchronized (this) {
                series.remove(registration);
                removals.forEach(Runnable::run);
            }
        };
    }
}
