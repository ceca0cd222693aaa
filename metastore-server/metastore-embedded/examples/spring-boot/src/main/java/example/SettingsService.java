package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.metrics.MicrometerMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.health.AbstractHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** An HTTP service that stores settings in an embedded member. Spring closes the member on shutdown. */
@SpringBootApplication
public class SettingsService {
    public static void main(String[] args) {
        SpringApplication.run(SettingsService.class, args);
    }

    @Bean
    MetaStore metaStore(@Value("${settings.data-dir}") String dataDir, MeterRegistry registry) {
        return MetaStore.inMemory(Path.of(dataDir))
                .metrics(MicrometerMetrics.of(registry))
                .start();
    }

    /** A linearizable read needs a running member and a quorum. The actuator reports an exception as DOWN. */
    @Bean
    HealthIndicator metaStoreHealthIndicator(MetaStore store) {
        MetaStoreClient client = store.client().withTimeout(Duration.ofSeconds(5));
        return new AbstractHealthIndicator() {
            @Override
            protected void doHealthCheck(Health.Builder health) {
                client.get("health");
                health.up();
            }
        };
    }
}
