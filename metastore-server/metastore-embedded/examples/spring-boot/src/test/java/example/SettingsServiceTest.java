package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.testing.MetaStoreTest;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.web.reactive.server.WebTestClient;

class SettingsServiceTest {
    @TempDir
    Path dataDir;

    @Test
    void settingSurvivesRestart() {
        try (var service = start()) {
            http(service).get().uri("/settings/color").exchange().expectStatus().isNotFound();
            http(service)
                    .put()
                    .uri("/settings/color")
                    .bodyValue("green")
                    .exchange()
                    .expectStatus()
                    .isOk();
        }
        try (var service = start()) {
            http(service)
                    .get()
                    .uri("/settings/color")
                    .exchange()
                    .expectBody(String.class)
                    .isEqualTo("green");
        }
    }

    @Test
    void actuatorReportsTheMember() {
        try (var service = start()) {
            http(service)
                    .get()
                    .uri("/actuator/metrics/etcd_server_has_leader")
                    .exchange()
                    .expectBody()
                    .jsonPath("$.measurements[0].value")
                    .isEqualTo(1.0);
            http(service)
                    .get()
                    .uri("/actuator/health")
                    .exchange()
                    .expectStatus()
                    .isOk();

            service.getBean(MetaStore.class).close();

            http(service)
                    .get()
                    .uri("/actuator/health")
                    .exchange()
                    .expectStatus()
                    .isEqualTo(503);
        }
    }

    @Test
    @MetaStoreTest
    void memberListensBesideTheNettyOfSpringBoot(URI endpoint) {
        http(endpoint.toString()).get().uri("/health").exchange().expectStatus().isOk();
    }

    private ConfigurableApplicationContext start() {
        return SpringApplication.run(SettingsService.class, "--server.port=0", "--settings.data-dir=" + dataDir);
    }

    private static WebTestClient http(ConfigurableApplicationContext service) {
        return http("http://127.0.0.1:" + service.getEnvironment().getProperty("local.server.port"));
    }

    private static WebTestClient http(String url) {
        return WebTestClient.bindToServer()
                .baseUrl(url)
                .responseTimeout(Duration.ofMinutes(1))
                .build();
    }
}
