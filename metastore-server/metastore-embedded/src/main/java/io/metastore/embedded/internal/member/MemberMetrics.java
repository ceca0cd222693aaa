package io.metastore.embedded.internal.member;

import io.metastore.embedded.metrics.MetricsSink;
import io.metastore.embedded.metrics.MetricsSink.Kind;
import io.metastore.server.MemberControl;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;

/** Forwards a member's meters from the relocated Micrometer to the application. Thread-safe. */
final class MemberMetrics {
    private final MetricsSink sink;
    private final Map<Meter.Id, Runnable> removals = new ConcurrentHashMap<>();

    private MemberMetrics(MetricsSink sink) {
        this.sink = sink;
    }

    /** Call before the member starts. It removes its meters when it stops. */
    static void export(MemberControl member, MetricsSink sink) {
        MemberMetrics bridge = new MemberMetrics(sink);
        MeterRegistry registry = new SimpleMeterRegistry();
        registry.config().onMeterAdded(bridge::add).onMeterRemoved(bridge::remove);
        member.setMeterRegistry(registry);
    }

    private void add(Meter meter) {
        if (meter instanceof FunctionCounter counter) {
            add(Kind.COUNTER, meter.getId(), counter::count);
        } else if (meter instanceof Gauge gauge) {
            add(Kind.GAUGE, meter.getId(), gauge::value);
        }
    }

    private void add(Kind kind, Meter.Id id, DoubleSupplier value) {
        Map<String, String> tags = id.getTags().stream().collect(Collectors.toMap(Tag::getKey, Tag::getValue));
        removals.put(
                id,
                sink.register(kind, id.getName(), Objects.requireNonNullElse(id.getDescription(), ""), tags, value));
    }

    private void remove(Meter meter) {
        Runnable removal = removals.remove(meter.getId());
        if (removal != null) {
            removal.run();
        }
    }
}
