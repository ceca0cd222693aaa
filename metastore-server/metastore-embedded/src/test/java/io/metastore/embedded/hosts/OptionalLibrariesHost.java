package io.metastore.embedded.hosts;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.OpenTelemetryTracing;
import io.metastore.embedded.metrics.MicrometerMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import java.nio.file.Path;

/** An application for {@code ShadedJarIT} that uses RocksDB, Micrometer and OpenTelemetry. */
public final class OptionalLibrariesHost {
    private OptionalLibrariesHost() {}

    public static void main(String[] args) {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        OpenTelemetry telemetry = OpenTelemetry.noop();
        try (MetaStore store = MetaStore.onDisk(Path.of("data"))
                .metrics(MicrometerMetrics.of(registry))
                .tracing(OpenTelemetryTracing.of(telemetry))
                .start()) {
            System.out.println("revision: " + store.client().put("k", "v"));
            System.out.println("has meters: " + !registry.getMeters().isEmpty());
        }
    }
}
