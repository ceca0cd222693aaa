package io.metastore.server.config;

import java.util.List;
import java.util.Optional;

/**
 * Metrics and tracing settings.
 *
 * @param extensiveMetrics whether to record RPC latency (--metrics=extensive; any other value means basic)
 * @param features the feature gate states to export
 * @param tracing empty unless the member exports traces to a collector
 */
public record Monitoring(boolean extensiveMetrics, List<FeatureGates.State> features, Optional<Tracing> tracing) {
    public Monitoring {
        features = List.copyOf(features);
    }

    /**
     * The export of traces.
     *
     * @param address the collector's host and port, not yet validated: etcd starts with any address
     * @param instanceId empty if it is not set
     * @param samplesPerMillion applies to the calls that are not part of a caller's trace
     */
    public record Tracing(String address, String serviceName, String instanceId, int samplesPerMillion) {}

    static Monitoring from(TypedOptions typed) {
        Options options = typed.options();
        String gates = options.get(Flag.FEATURE_GATES);
        return new Monitoring(
                options.get(Flag.METRICS).equals("extensive"),
                FeatureGates.problemWith(gates).isPresent()
                        ? List.of()
                        : FeatureGates.parse(gates).states(),
                tracing(typed));
    }

    /** As in etcd, the sampling rate is validated only if tracing is enabled. */
    private static Optional<Tracing> tracing(TypedOptions typed) {
        if (!typed.bool(Flag.ENABLE_DISTRIBUTED_TRACING)) {
            return Optional.empty();
        }
        Options options = typed.options();
        return Optional.of(new Tracing(
                options.get(Flag.DISTRIBUTED_TRACING_ADDRESS),
                options.get(Flag.DISTRIBUTED_TRACING_SERVICE_NAME),
                options.get(Flag.DISTRIBUTED_TRACING_INSTANCE_ID),
                (int) typed.between(Flag.DISTRIBUTED_TRACING_SAMPLING_RATE, 0, 1_000_000)));
    }
}
