package io.metastore.server.internal.services.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.ServerConfig.StorageEngine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP endpoints on the client port, which also serves gRPC. */
@Timeout(30)
class HttpEndpointTest {
    private static MetaStoreServer server;

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = MetaStoreServer.builder()
                .dataDir(directory)
                .engine(StorageEngine.MEMORY)
                .build()
                .start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private HttpResponse<String> send(String method, String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://" + server.clientEndpoints().get(0) + path);
        return client.send(
                HttpRequest.newBuilder(uri)
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .timeout(Duration.ofSeconds(10))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void servingMemberReportsHealthy() throws Exception {
        HttpResponse<String> health = send("GET", "/health");

        assertThat(health.statusCode()).isEqualTo(200);
        assertThat(health.body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
        assertThat(send("GET", "/health?serializable=true&exclude=NOSPACE").statusCode())
                .isEqualTo(200);
    }

    @Test
    void versionIsEtcds() throws Exception {
        HttpResponse<String> version = send("GET", "/version");

        assertThat(version.headers().firstValue("content-type")).hasValue("application/json");
        assertThat(version.body())
                .isEqualTo("{\"etcdserver\":\"3.7.5\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"}");
    }

    @Test
    void acceptsAnAbsoluteUrlInTheRequestLine() throws Exception {
        try (RawHttp http = new RawHttp(server.clientEndpoints().get(0))) {
            http.sendRaw("GET http://test:2379/health?serializable=true HTTP/1.1\r\nHost: test:2379\r\n\r\n"
                    .getBytes(ISO_8859_1));
            assertThat(http.readResponse("GET").body()).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
        }
    }

    private RawHttp sendAndHalfClose(String requests) throws IOException {
        RawHttp http = new RawHttp(server.clientEndpoints().get(0));
        http.sendRaw(requests.getBytes(ISO_8859_1));
        http.closeOutput();
        return http;
    }

    @Test
    void halfClosedConnectionGetsEveryResponseAndThenCloses() throws Exception {
        try (RawHttp http = sendAndHalfClose(
                "GET /livez HTTP/1.1\r\nHost: a\r\n\r\nGET /metrics HTTP/1.1\r\nHost: a\r\n\r\nGET /health HTTP/1.1\nHost: a\n\n")) {
            assertThat(http.readResponse("GET").body()).isEqualTo("ok\n");
            assertThat(http.readResponse("GET").body()).contains("etcd_server_has_leader");
            assertThat(http.readResponse("GET").body()).contains("\"health\":\"true\"");
            assertThat(http.readRaw()).isEqualTo(-1);
        }
    }

    @Test
    void endOfInputClosesIncompleteRequestsWatchesAndWebSockets() throws Exception {
        String watch = "{\"create_request\":{\"key\":\"YQ==\"}}";
        for (String request : List.of(
                "GET /hea",
                "GET /health HTTP/1.1\r\nHost: a",
                "GET /health HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n1",
                "POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: " + watch.length() + "\r\n\r\n" + watch
                        + "GET /hea",
                "POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: " + watch.length() + "\r\n\r\n" + watch
                        + "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n",
                "GET /v3/watch HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                        + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")) {
            for (String before : List.of("", "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n")) {
                try (RawHttp http = sendAndHalfClose(before + request)) {
                    assertThatCode(() -> {
                                while (http.readRaw() >= 0) {}
                            })
                            .as(before + request)
                            .doesNotThrowAnyException();
                }
            }
        }
    }

    @Test
    void requestOfAmbiguousLengthIsRefusedAndEndsItsConnection() throws Exception {
        for (String rest : List.of(
                "Content-Length: 2\nContent-Length: 3\n\n{} ",
                "Content-Length: 5\nTransfer-Encoding: chunked\n\n0\r\n\r\n",
                "Transfer-Encoding: chunked\n\n2\n{}\r\n0\r\n\r\n",
                "Transfer-Encoding: chunked\n\n2\r\n{}\n0\r\n\r\n")) {
            try (RawHttp http = new RawHttp(server.clientEndpoints().get(0))) {
                http.sendRaw(("POST /v3/maintenance/status HTTP/1.1\nHost: a\n" + rest
                                + "GET /version HTTP/1.1\nHost: a\n\n")
                        .getBytes(ISO_8859_1));
                assertThat(http.readResponse("POST").status()).as(rest).isEqualTo(400);
                assertThat(http.readRaw()).as(rest).isEqualTo(-1);
            }
        }
    }

    @Test
    void malformedParametersAreIgnored() throws Exception {
        try (RawHttp http = new RawHttp(server.clientEndpoints().get(0))) {
            RawHttp.Response ready = http.exchange("GET", "/readyz?x=%zz&verbose&exclude=%", Map.of(), new byte[0]);
            assertThat(ready.status()).isEqualTo(200);
            assertThat(ready.body()).startsWith("[+]data_corruption ok\n");
        }
    }

    @Test
    void debugVarsReturnsJson() throws Exception {
        HttpResponse<String> vars = send("GET", "/debug/vars");

        assertThat(vars.statusCode()).isEqualTo(200);
        assertThat(vars.headers().firstValue("content-type")).hasValue("application/json; charset=utf-8");
        Struct.Builder parsed = Struct.newBuilder();
        JsonFormat.parser().merge(vars.body(), parsed);
        assertThat(parsed.getFieldsOrThrow("file_descriptor_limit").getNumberValue())
                .isPositive();
        Map<String, Value> memory =
                parsed.getFieldsOrThrow("memstats").getStructValue().getFieldsMap();
        assertThat(memory).containsOnlyKeys("HeapAlloc", "HeapSys", "NumGC", "PauseTotalNs");
        assertThat(memory.get("HeapAlloc").getNumberValue())
                .isPositive()
                .isLessThanOrEqualTo(memory.get("HeapSys").getNumberValue());
        assertThat(send("GET", "/debug/other").statusCode()).isEqualTo(404);
    }

    @Test
    void metricsAreCompressedOnRequest() throws Exception {
        URI uri = URI.create("http://" + server.clientEndpoints().get(0) + "/metrics");
        HttpResponse<byte[]> response = client.send(
                HttpRequest.newBuilder(uri)
                        .header("Accept-Encoding", "zstd, gzip")
                        .timeout(Duration.ofSeconds(10))
                        .build(),
                HttpResponse.BodyHandlers.ofByteArray());

        assertThat(response.headers().firstValue("content-encoding")).hasValue("gzip");
        try (GZIPInputStream text = new GZIPInputStream(new ByteArrayInputStream(response.body()))) {
            assertThat(new String(text.readAllBytes(), UTF_8)).contains("\netcd_server_has_leader 1\n");
        }
        assertThat(send("GET", "/metrics").headers().firstValue("content-encoding"))
                .isEmpty();
    }

    @Test
    void headerSizeIsLimited() throws Exception {
        try (RawHttp http = new RawHttp(server.clientEndpoints().get(0))) {
            RawHttp.Response response =
                    http.exchange("GET", "/version", Map.of("X-Long", "x".repeat(16 << 10)), new byte[0]);
            assertThat(response.status()).isEqualTo(431);
            assertThat(response.body()).isEqualTo("431 Request Header Fields Too Large");
        }
        assertThat(send("GET", "/version").statusCode()).isEqualTo(200);
    }

    @Test
    void otherMethodsAndPathsAreRefused() throws Exception {
        HttpResponse<String> post = send("POST", "/health");
        assertThat(post.statusCode()).isEqualTo(405);
        assertThat(post.headers().firstValue("allow")).hasValue("GET");
        assertThat(send("DELETE", "/version").statusCode()).isEqualTo(405);
        assertThat(send("POST", "/debug/vars").statusCode()).isEqualTo(405);

        HttpResponse<String> unknown = send("GET", "/v2/keys");
        assertThat(unknown.statusCode()).isEqualTo(404);
        assertThat(unknown.body()).isEqualTo("404 page not found\n");
    }
}
