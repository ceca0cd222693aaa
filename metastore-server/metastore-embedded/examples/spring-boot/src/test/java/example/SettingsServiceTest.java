package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.Credentials;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.spring.RemoteBuilderCustomizer;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.util.StringUtils;

@Timeout(120)
class SettingsServiceTest {
    /** Longer than a test's own timeout, at which JUnit dumps all threads while the service is still running. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    Path dataDir;

    @Test
    void settingAppliesAtOnceAndSurvivesRestart() {
        try (var service = start("--metastore.data-dir=" + dataDir)) {
            changeGreeting(http(service));
        }
        try (var service = start("--metastore.data-dir=" + dataDir)) {
            assertThat(get(http(service), "/settings/greeting.name", 200)).isEqualTo("Ada");
            assertThat(get(http(service), "/greeting", 200)).isEqualTo("Hello, Ada");
        }
    }

    @Test
    void actuatorReportsTheMember() {
        try (var service = start("--metastore.data-dir=" + dataDir)) {
            WebTestClient http = http(service);
            assertThat(get(http, "/actuator/metrics/etcd_server_has_leader", 200))
                    .contains("\"value\":1.0");
            String[] probes = {"/actuator/health", "/actuator/health/liveness", "/actuator/health/readiness"};
            assertThat(probes).allSatisfy(probe -> get(http, probe, 200));

            service.getBean(MetaStore.class).close();

            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(probes).allSatisfy(probe -> get(http, probe, 503)));
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void actuatorAndLogsShowNoSecret(CapturedOutput log) {
        try (TestCluster cluster = TestCluster.builder().auth(true).start()) {
            cluster.addUser("service", "s3cret-password", "config/");
            cluster.client().put("config/database.url", "s3cret-value");
            try (var service = start(
                    "--metastore.data-dir=",
                    "--metastore.endpoints=" + cluster.connectString(),
                    "--metastore.username=service",
                    "--metastore.password=s3cret-password",
                    "--logging.level.io.metastore=debug",
                    "--management.endpoints.web.exposure.include=*",
                    "--management.endpoint.health.show-details=always")) {
                WebTestClient http = http(service);
                changeGreeting(http);
                assertThat(service.getEnvironment().getProperty("database.url")).isEqualTo("s3cret-value");
                assertThat(get(http, "/actuator/env", 200)).contains("database.url", "metastore.password");
                assertThat(get(http, "/actuator/configprops/metastore", 200)).contains("lockTtl", "password");
                assertThat(List.of("env", "configprops", "health", "beans")).allSatisfy(endpoint -> {
                    assertThat(get(http, "/actuator/" + endpoint, 200)).doesNotContain("s3cret");
                });
            }
        }
        assertThat(log.getAll()).contains("Started").doesNotContain("s3cret");
    }

    @Test
    @MetaStoreTest
    void sameServiceUsesARemoteCluster(URI endpoint) {
        get(http(endpoint.toString()), "/health", 200); // the member listens beside the Netty of Spring Boot
        try (var service = start("--metastore.data-dir=", "--metastore.endpoints=" + endpoint)) {
            changeGreeting(http(service));
        }
    }

    record Vault(String password) {
        Credentials login() {
            return new Credentials("service", password);
        }
    }

    static class Rotation {
        @Bean
        Vault vault() {
            return new Vault("first");
        }

        @Bean
        RemoteBuilderCustomizer rotation(Vault vault) {
            return builder -> builder.credentials(vault::login);
        }
    }

    @Test
    void customizedClientImportsBeforeTheWebServerStarts() {
        try (TestCluster cluster = TestCluster.builder().auth(true).start()) {
            cluster.addUser("service", "first", "config/");
            // The start would fail if the web server had read this property before the import.
            cluster.client().put("config/server.compression.enabled", "true");
            String[] arguments = {
                "--server.port=0", "--metastore.data-dir=", "--metastore.endpoints=" + cluster.connectString()
            };
            try (var service =
                    SpringApplication.run(new Class<?>[] {SettingsService.class, Rotation.class}, arguments)) {
                changeGreeting(http(service));
            }
        }
    }

    private static void changeGreeting(WebTestClient http) {
        get(http, "/settings/greeting.name", 404);
        assertThat(get(http, "/greeting", 200)).isEqualTo("Hello, world");
        http.put()
                .uri("/settings/greeting.name")
                .bodyValue("Ada")
                .exchange()
                .expectStatus()
                .isOk();
        await().atMost(TIMEOUT).until(() -> get(http, "/greeting", 200).equals("Hello, Ada"));
    }

    private static String get(WebTestClient http, String path, int status) {
        return http.get()
                .uri(path)
                .exchange()
                .expectStatus()
                .isEqualTo(status)
                .expectBody(String.class)
                .returnResult()
                .getResponseBody();
    }

    private static ConfigurableApplicationContext start(String... arguments) {
        return SpringApplication.run(SettingsService.class, StringUtils.addStringToArray(arguments, "--server.port=0"));
    }

    private static WebTestClient http(ConfigurableApplicationContext service) {
        return http("http://127.0.0.1:" + service.getEnvironment().getProperty("local.server.port"));
    }

    /** Reactor's client would share its threads and connections with the services that these tests start and stop. */
    private static WebTestClient http(String url) {
        HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        return WebTestClient.bindToServer(new JdkClientHttpConnector(client))
                .baseUrl(url)
                .responseTimeout(TIMEOUT)
                .codecs(codecs -> codecs.defaultCodecs().maxInMemorySize(-1))
                .build();
    }
}
