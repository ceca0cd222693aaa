package io.metastore.embedded.metrics;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.testing.Ports;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MicrometerMetricsTest {
    private static final String RANGE = "etcdserverpb.KV/Range";

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final MetricsSink sink = MicrometerMetrics.of(registry);

    @Test
    void memberAndClientPublishUntilTheyAreClosed() throws Exception {
        URI url = Ports.freeUrl();
        try (RemoteClient client = MetaStore.remote(List.of(url)).metrics(sink).connect()) {
            CompletableFuture<?> read = client.async().get("k");
            await(() -> count("metastore_client_retries", "method", RANGE) > 0);
            assertThat(state("CONNECTED")).isZero();

            try (MetaStore store =
                    MetaStore.inMemory().listen(url).metrics(sink).start()) {
                read.get();
                System.gc(); // Micrometer holds the sources of values weakly

                await(() -> count("metastore_client_calls", "method", RANGE, "code", "OK") == 1
                        && count("metastore_client_call_seconds", "method", RANGE) > 0
                        && state("CONNECTED") == 1);
                assertThat(registry.get("etcd_server_has_leader")
                                .tag(
                                        "member_id",
                                        Long.toHexString(
                                                store.client().admin().status().memberId()))
                                .gauge()
                                .value())
                        .isEqualTo(1);
            }
        }
        assertThat(registry.getMeters()).isEmpty();
    }

    private double count(String name, String... tags) {
        return registry.find(name).tags(tags).functionCounters().stream()
                .mapToDouble(FunctionCounter::count)
                .sum();
    }

    private double state(String state) {
        return registry.get("metastore_client_connection_state")
                .tag("state", state)
                .gauge()
                .value();
    }
}
