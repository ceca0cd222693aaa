package io.metastore.server.internal.services.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.process.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ForeignOriginTest {
    private static final String OTHER = "https://other.example";

    @ParameterizedTest
    @CsvSource({"NAME, default", "CORS, ''", "ENABLE_CONSOLE, true", "CORS, https://listed.example"})
    void crossOriginPagesCannotWrite(Flag flag, String value, @TempDir Path directory) throws Exception {
        try (EmbeddedMember member =
                        EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY, Map.of(flag, value));
                RawHttp http = new RawHttp(member.server().clientEndpoints().get(0))) {
            for (String origin : List.of(OTHER, "null", "http://localhost:81")) {
                assertThat(put(http, "/v3", Map.of("Origin", origin))).isEqualTo(403);
                assertThat(put(http, "/v3beta", Map.of("Origin", origin))).isEqualTo(403);
            }
            Map<String, String> webSocket = Map.of(
                    "Origin", OTHER,
                    "Connection", "Upgrade",
                    "Upgrade", "websocket",
                    "Sec-WebSocket-Version", "13",
                    "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==");
            assertThat(http.exchange("GET", "/v3/kv/put", webSocket, new byte[0])
                            .status())
                    .isEqualTo(403);
            assertThat(AuthFixture.get(member.channel(), "a")).isZero();

            assertThat(put(http, "/v3", Map.of())).isEqualTo(200);
            assertThat(put(http, "/v3", Map.of("Origin", "http://localhost"))).isEqualTo(200);
            assertThat(put(http, "/v3", Map.of("Origin", OTHER, "Sec-Fetch-Site", "same-origin")))
                    .isEqualTo(200);
        }
    }

    @Test
    void pagesNeedAKnownNameAndOtherClientsDoNot(@TempDir Path directory) throws Exception {
        String metricsPort = "127.0.0.1:" + FreePorts.next();
        Map<Flag, String> flags = Map.of(
                Flag.ADVERTISE_CLIENT_URLS,
                "http://store.example:2379",
                Flag.CORS,
                OTHER,
                Flag.ENABLE_CONSOLE,
                "true",
                Flag.LISTEN_METRICS_URLS,
                "http://" + metricsPort);
        try (EmbeddedMember member = EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY, flags);
                RawHttp http = new RawHttp(member.server().clientEndpoints().get(0));
                RawHttp metrics = new RawHttp(metricsPort)) {
            Map<String, String> rebound =
                    Map.of("Host", "evil:1", "Origin", "http://evil:1", "X-MetaStore-Console", "1");
            assertThat(put(http, "/v3", rebound)).isEqualTo(421);
            assertThat(http.exchange("POST", "/console/v3/kv/range", rebound, new byte[0])
                            .status())
                    .isEqualTo(421);
            Map<String, String> browser = Map.of("Host", "evil:1", "Accept-Language", "");
            for (String path :
                    List.of("/metastore/stats/prefixes", "/%6detastore/stats/prefixes", "/metrics", "/debug/vars")) {
                assertThat(get(http, path, browser).status()).as(path).isEqualTo(421);
            }
            assertThat(get(metrics, "/metrics", browser).status()).isEqualTo(421);
            assertThat(get(metrics, "/metrics", Map.of("Origin", "http://evil")).status())
                    .isEqualTo(403);
            assertThat(AuthFixture.get(member.channel(), "a")).isZero();

            for (String host : List.of("localhost:1", "10.0.0.1:1", "[::1]:1", "STORE.example:2379")) {
                assertThat(put(http, "/v3", Map.of("Host", host, "Origin", "http://" + host)))
                        .as(host)
                        .isEqualTo(200);
            }
            Map<String, String> program = Map.of("Host", "service:2379");
            assertThat(put(http, "/v3", program)).isEqualTo(200);
            assertThat(put(http, "/v3", Map.of("Host", "service:2379", "Origin", OTHER)))
                    .isEqualTo(200);
            assertThat(get(http, "/health", browser).status()).isEqualTo(200);
            assertThat(get(metrics, "/metrics", program).status()).isEqualTo(200);
            assertThat(get(http, "/metastore/stats/prefixes", program).status()).isEqualTo(421);
            assertThat(get(http, "/metastore/stats/prefixes", Map.of("Host", "service", Reports.CLIENT_HEADER, "curl"))
                            .status())
                    .isEqualTo(200);
        }
    }

    @Test
    void programsAndPagesBehindATlsProxyMayUseAnyName(@TempDir Path directory) throws Exception {
        try (EmbeddedMember member = EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY);
                RawHttp http = new RawHttp(member.server().clientEndpoints().get(0))) {
            Map<String, String> node = Map.of("Host", "store:1", "Accept-Language", "*", "Sec-Fetch-Mode", "cors");
            assertThat(get(http, "/metrics", node).status()).isEqualTo(200);
            assertThat(put(http, "/v3", Map.of("Host", "store", "Origin", "https://store", "Sec-Fetch-Mode", "cors")))
                    .isEqualTo(200);
            assertThat(put(http, "/v3", Map.of("Host", "[::1]", "Origin", "http://[::1]")))
                    .isEqualTo(200);
            // A form on an HTTPS page can post to a rebound name without TLS.
            assertThat(put(http, "/v3", Map.of("Host", "store", "Origin", "https://store")))
                    .isEqualTo(421);

            assertThat(handshake(member, "http://store", "Python")).isEqualTo(101);
            assertThat(handshake(member, "https://store", "Mozilla/5.0")).isEqualTo(101);
            assertThat(handshake(member, "http://store", "Mozilla/5.0")).isEqualTo(421);
        }
    }

    @Test
    void advisedWhitelistAdmitsThePageAndKeepsTheProbes(@TempDir Path directory) throws Exception {
        Map<String, String> page = Map.of("Host", "store:1", "Accept-Language", "en");
        try (EmbeddedMember member = EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY);
                RawHttp http = new RawHttp(member.server().clientEndpoints().get(0))) {
            assertThat(get(http, "/metrics", page).body()).contains("--host-whitelist \"*,store\"");
        }
        Map<Flag, String> advised = Map.of(Flag.HOST_WHITELIST, "*,store");
        try (EmbeddedMember member = EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY, advised);
                RawHttp http = new RawHttp(member.server().clientEndpoints().get(0))) {
            assertThat(get(http, "/metrics", page).status()).isEqualTo(200);
            assertThat(get(http, "/livez", Map.of("Host", "10.0.0.1:1")).status())
                    .isEqualTo(200);
            assertThat(get(http, "/metrics", Map.of("Host", "evil:1", "Accept-Language", "en"))
                            .status())
                    .isEqualTo(421);
        }
    }

    @Test
    void pageGetsNothingByLoadingAResponseAsAScript(@TempDir Path directory) throws Exception {
        try (EmbeddedMember member = EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY);
                RawHttp http = new RawHttp(member.server().clientEndpoints().get(0))) {
            assertThat(get(http, "/version", Map.of("Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "no-cors"))
                            .status())
                    .isEqualTo(403);
            RawHttp.Response link = get(
                    http,
                    "/version",
                    Map.of("Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate", "Accept-Language", "en"));
            assertThat(link.status()).isEqualTo(200);
            assertThat(link.headers()).doesNotContainKey("access-control-allow-origin");
            assertThat(get(http, "/version", Map.of()).headers()).containsEntry("access-control-allow-origin", "*");
        }
    }

    private static int handshake(EmbeddedMember member, String origin, String userAgent) throws IOException {
        Map<String, String> headers = Map.of(
                "Host", "store",
                "Origin", origin,
                "User-Agent", userAgent,
                "Connection", "Upgrade",
                "Upgrade", "websocket",
                "Sec-WebSocket-Version", "13",
                "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==");
        try (RawHttp http = new RawHttp(member.server().clientEndpoints().get(0))) {
            return get(http, "/v3/watch", headers).status();
        }
    }

    private static RawHttp.Response get(RawHttp http, String path, Map<String, String> headers) throws IOException {
        return http.exchange("GET", path, headers, new byte[0]);
    }

    private static int put(RawHttp http, String prefix, Map<String, String> headers) throws IOException {
        return http.exchange("POST", prefix + "/kv/put", headers, "{\"key\":\"YQ==\"}".getBytes(UTF_8))
                .status();
    }
}
