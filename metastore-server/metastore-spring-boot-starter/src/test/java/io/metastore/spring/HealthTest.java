package io.metastore.spring;

import static io.metastore.spring.Apps.await;
import static io.metastore.spring.Apps.health;
import static io.metastore.spring.Apps.isReady;
import static io.metastore.spring.Apps.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.testing.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class HealthTest {
    @Test
    void rejectedLoginFailsTheStartOrKeepsTheServiceUnready() throws Exception {
        try (TestCluster cluster = TestCluster.builder().auth(true).start()) {
            String endpoints = "metastore.endpoints=" + cluster.connectString();
            String[] wrong = {
                endpoints,
                "metastore.username=root",
                "metastore.password=mistyped",
                "spring.main.lazy-initialization=true"
            };
            assertThatThrownBy(() -> start(wrong)).rootCause().hasMessageContaining("rejected the MetaStore login");

            try (var anonymous = start(endpoints)) {
                assertThat(isReady(anonymous))
                        .as("a service that logs in by itself")
                        .isTrue();
            }

            cluster.members().get(0).stop();
            try (var app = start(wrong)) {
                cluster.members().get(0).restart();
                await("the login is rejected", () -> {
                    assertThat(isReady(app)).isFalse();
                    return health(app).contains("authentication failed");
                });
                assertThat(health(app)).startsWith("DOWN");
            }
        }
    }

    @Test
    void alarmsShowButOnlyCorruptionEndsTheReadiness() throws Exception {
        try (MetaStore store = MetaStore.inMemory()
                        .retainAllHistory()
                        .listen("http://127.0.0.1:0")
                        .start();
                var running =
                        start("metastore.endpoints=" + store.clientEndpoints().get(0))) {
            assertThat(health(running)).startsWith("UP");

            raise(store, "NOSPACE");
            await("the alarm shows", () -> health(running).matches("DOWN.*NO_SPACE.*"));
            assertThat(isReady(running)).isTrue();

            raise(store, "CORRUPT");
            try (var app =
                    start("metastore.endpoints=" + store.clientEndpoints().get(0))) {
                await("the alarm shows", () -> health(app).matches("DOWN.*CORRUPT.*"));
                assertThat(isReady(app)).isFalse();
            }
        }
    }

    private static void raise(MetaStore store, String alarm) throws Exception {
        String member = Long.toUnsignedString(store.client().admin().status().memberId());
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(store.clientEndpoints().get(0) + "/v3/maintenance/alarm"))
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.ofString(
                        "{\"action\":\"ACTIVATE\",\"memberID\":\"" + member + "\",\"alarm\":\"" + alarm + "\"}"))
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(request, HttpResponse.BodyHandlers.ofString())
                        .body())
                .contains(alarm);
    }
}
