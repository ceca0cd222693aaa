package io.metastore.server.config;

import java.util.List;

/**
 * Metrics settings.
 *
 * @param extensiveMetrics whether to record RPC latency (--metrics=extensive; any other value means basic)
 * @param features the feature gate states to export
 */
public record Monitoring(boolean extensiveMetrics, List<FeatureGates.State> features) {
    public Monitoring {
        features = List.copyOf(features);
    }

    static Monitoring from(Options options) {
        String gates = options.get(Flag.FEATURE_GATES);
        return new Monitoring(
                options.get(Flag.METRICS).equals("extensive"),
                FeatureGates.problemWith(gates).isPresent()
                        ? List.of()
                        : FeatureGates.parse(gates).states());
    }
}
