package io.metastore.server.internal.base.metrics;

import com.google.common.base.Suppliers;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBucket;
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
 * Mirrors a member's metrics into the host application's registry. A histogram becomes counters: its count, its sum,
 * and its buckets if the alerts or the dashboard use them. Process metrics are left to the host. So are the customary gRPC
 * names in a Prometheus registry, whose whole scrape can fail if a name is registered twice. Thread-safe.
 */
public final class HostMeters implements AutoCloseable {
    /**
     * The series in the alerts and the dashboard whose suffix Prometheus's Java client reserves for the other meter type. It
     * would rename them, and cannot export both names. A Prometheus registry therefore gets them with that other type.
     */
    public static final String RETYPED_FOR_PROMETHEUS = "etcd_server_proposals_(applied|committed)_total"
            + "|etcd_debugging_mvcc_(keys|watcher|slow_watcher)_total"
            + "|etcd_server_request_duration_seconds_(count|sum)";

    /** The simple names of Micrometer's Prometheus types, in both of its packages. Neither need be on the class path. */
    public static final String PROMETHEUS_TYPES = "Prometheus(MeterRegistry|NamingConvention)";

    private static final Set<String> WITH_BUCKETS = Set.of(
            "etcd_disk_wal_fsync_duration_seconds",
            "etcd_network_peer_round_trip_time_seconds",
            "etcd_server_request_duration_seconds",
            "metastore_watch_delivery_duration_seconds");
    private static final String GRPC_PREFIX = "metastore_grpc_";
    private static final long REFRESH_SECONDS = 5;

    private static final Logger LOG = LoggerFactory.getLogger(HostMeters.class);

    private record Series(
            String name,
            Tags tags,
            boolean counter,
            @Nullable String help) {}

    private final MeterRegistry registry;
    private final Tags memberTags;
    private final Metrics metrics;
    /** Cached, because the host reads every meter separately. */
    private volatile Supplier<Map<Series, Double>> values;

    private final Map<Series, Optional<Meter>> meters = new HashMap<>();
    private @Nullable ScheduledExecutorService timer;
    private boolean closed;

    public HostMeters(Metrics metrics, MeterRegistry registry, String memberName, long memberId) {
        this.registry = registry;
        this.memberTags = Tags.of("member", memberName, "member_id", Long.toHexString(memberId));
        this.metrics = metrics;
        this.values = emptyCache(metrics, registry);
    }

    private static Supplier<Map<Series, Double>> emptyCache(Metrics metrics, MeterRegistry registry) {
        return Suppliers.memoizeWithExpiration(() -> read(metrics, !isPrometheus(registry)), 1, TimeUnit.SECONDS);
    }

    /** Registers the meters and keeps them current. Uses its own thread, because the registry runs application code. */
    public synchronized void start(ThreadFactory threads) {
        refresh();
        timer = Executors.newSingleThreadScheduledExecutor(threads);
        timer.scheduleWithFixedDelay(this::refresh, REFRESH_SECONDS, REFRESH_SECONDS, TimeUnit.SECONDS);
    }

    /** Reads the values again, registers the series that have appeared and removes those that are gone. */
    public synchronized void refresh() {
        if (!closed) {
            values = emptyCache(metrics, registry);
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
        boolean isRetyped = series.name().matches(RETYPED_FOR_PROMETHEUS) && isPrometheus(registry);
        try {
            return Optional.of(
                    series.counter() != isRetyped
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

    private static boolean isPrometheus(MeterRegistry registry) {
        return registry instanceof CompositeMeterRegistry composite
                ? composite.getRegistries().stream().anyMatch(HostMeters::isPrometheus)
                : extendsPrometheusType(registry.getClass())
                        || extendsPrometheusType(
                                registry.config().namingConvention().getClass());
    }

    private static boolean extendsPrometheusType(Class<?> type) {
        Class<?> parent = type.getSuperclass();
        return type.getSimpleName().matches(PROMETHEUS_TYPES) || (parent != null && extendsPrometheusType(parent));
    }

    private double value(Series series) {
        return values.get().getOrDefault(series, 0.0);
    }

    private static Map<Series, Double> read(Metrics metrics, boolean alsoCustomaryGrpcNames) {
        Map<Series, Double> values = new HashMap<>();
        for (MetricSnapshot family : metrics.snapshot()) {
            String name = family.getMetadata().getOriginalName().replaceFirst("^grpc_", GRPC_PREFIX);
            if (name.matches("(etcd|metastore)_.*")) {
                family.getDataPoints()
                        .forEach(point -> add(values, name, family.getMetadata().getHelp(), point));
            }
        }
        // gRPC has a series for every method and status code, and most stay at zero.
        values.entrySet().removeIf(entry -> entry.getKey().name().startsWith(GRPC_PREFIX) && entry.getValue() == 0);
        if (alsoCustomaryGrpcNames) {
            Map.copyOf(values)
                    .forEach((series, value) -> values.put(
                            new Series(
                                    series.name().replace(GRPC_PREFIX, "grpc_"),
                                    series.tags(),
                                    series.counter(),
                                    series.help()),
                            value));
        }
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
            if (WITH_BUCKETS.contains(name)) {
                double count = 0;
                for (ClassicHistogramBucket bucket : histogram.getClassicBuckets()) {
                    count += (double) bucket.getCount();
                    double bound = bucket.getUpperBound();
                    Tags upTo = tags.and("le", Double.isInfinite(bound) ? "+Inf" : Double.toString(bound));
                    // Prometheus's client strips the suffix _bucket from any meter that is not a histogram.
                    values.put(new Series(name + "_buckets", upTo, true, help), count);
                }
            }
        }
    }
}
