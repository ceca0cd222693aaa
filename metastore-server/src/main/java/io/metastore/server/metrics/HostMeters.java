package io.metastore.server.metrics;

import com.google.common.base.Suppliers;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Label;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mirrors a member's metrics into the host application's registry. A histogram becomes two counters, its count and its sum.
 * Process metrics are left to the host. Thread-safe.
 */
public final class HostMeters implements AutoCloseable {
    private static final long REFRESH_SECONDS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(HostMeters.class);

    private record Series(
            String name,
            Tags tags,
            boolean counter,
            @Nullable String help) {}

    private final MeterRegistry registry;
    private final Tags memberTags;
    /** Cached, because the host reads every meter separately. */
    private final Supplier<Map<Series, Double>> values;

    private final Map<Series, Optional<Meter>> meters = new HashMap<>();
    private @Nullable ScheduledExecutorService timer;
    private boolean closed;

    public HostMeters(Metrics metrics, MeterRegistry registry, String memberName, long memberId) {
        this.registry = registry;
        this.memberTags = Tags.of("member", memberName, "member_id", Long.toHexString(memberId));
        this.values = Suppliers.memoizeWithExpiration(() -> read(metrics), 1, TimeUnit.SECONDS);
    }

    /** Registers the meters and keeps them current. Uses its own thread, because the registry runs application code. */
    public synchronized void start(ThreadFactory threads) {
        refresh();
        timer = Executors.newSingleThreadScheduledExecutor(threads);
        timer.scheduleWithFixedDelay(this::refresh, REFRESH_SECONDS, REFRESH_SECONDS, TimeUnit.SECONDS);
    }

    /** Registers the series that have appeared and removes those that are gone. */
    private synchronized void refresh() {
        if (!closed) {
            Set<Series> current = values.get().keySet();
            retain(current);
            current.forEach(series -> meters.computeIfAbsent(series, this::register));
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (timer != null) {
            timer.shutdown();
        }
        retain(Set.of());
    }

    private void retain(Set<Series> current) {
        meters.forEach((series, meter) -> {
            if (!current.contains(series)) {
                meter.ifPresent(registry::remove);
            }
        });
        meters.keySet().retainAll(current);
    }

    private Optional<Meter> register(Series series) {
        Tags tags = memberTags.and(series.tags());
        try {
            return Optional.of(
                    series.counter()
                            ? FunctionCounter.builder(series.name(), this, self -> self.value(series))
                                    .tags(tags)
                                    .description(series.help())
                                    .register(registry)
                            : Gauge.builder(series.name(), this, self -> self.value(series))
                                    .tags(tags)
                                    .description(series.help())
                                    .register(registry));
        } catch (RuntimeException rejected) {
            LOG.warn("the application's registry rejected a meter name={}", series.name(), rejected);
            return Optional.empty();
        }
    }

    private double value(Series series) {
        return values.get().getOrDefault(series, 0.0);
    }

    private static Map<Series, Double> read(Metrics metrics) {
        Map<Series, Double> values = new HashMap<>();
        for (MetricSnapshot family : metrics.snapshot()) {
            String name = family.getMetadata().getPrometheusName();
            if (name.matches("(etcd|grpc|metastore)_.*")) {
                family.getDataPoints()
                        .forEach(point -> add(values, name, family.getMetadata().getHelp(), point));
            }
        }
        // gRPC has a series for every method and status code, and most stay at zero.
        values.entrySet().removeIf(entry -> entry.getKey().name().startsWith("grpc_") && entry.getValue() == 0);
        return values;
    }

    private static void add(Map<Series, Double> values, String name, @Nullable String help, DataPointSnapshot point) {
        Tags tags = Tags.empty();
        for (Label label : point.getLabels()) {
            tags = tags.and(label.getName(), label.getValue());
        }
        if (point instanceof GaugeDataPointSnapshot gauge) {
            values.put(new Series(name, tags, false, help), gauge.getValue());
        } else if (point instanceof CounterDataPointSnapshot counter) {
            values.put(new Series(name, tags, true, help), counter.getValue());
        } else if (point instanceof HistogramDataPointSnapshot histogram) {
            values.put(new Series(name + "_count", tags, true, help), (double) histogram.getCount());
            values.put(new Series(name + "_sum", tags, true, help), histogram.getSum());
        }
    }
}
