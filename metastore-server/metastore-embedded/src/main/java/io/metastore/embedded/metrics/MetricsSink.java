package io.metastore.embedded.metrics;

import java.util.Map;
import java.util.function.DoubleSupplier;

/** The application's metrics library; see {@link MicrometerMetrics}. Implementations must be thread-safe. */
public interface MetricsSink {
    /** Whether a value can fall, or only grows. */
    enum Kind {
        GAUGE,
        COUNTER
    }

    /** Adds a series whose value the application reads on demand. Returns the action that removes it. */
    Runnable register(Kind kind, String name, String description, Map<String, String> tags, DoubleSupplier value);
}
