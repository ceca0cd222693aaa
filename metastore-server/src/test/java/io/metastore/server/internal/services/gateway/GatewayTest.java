package io.metastore.server.internal.services.gateway;

import static io.metastore.server.internal.services.http.RawWebSocket.readFrame;
import static io.metastore.server.internal.services.http.RawWebSocket.sendFrame;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.MetaStoreServer;
import io.metastore.server.ProcFs;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.http.RawHttp;
import io.metastore.server.internal.services.http.RawHttp.Response;
import io.metastore.server.internal.services.http.RawWebSocket;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the gateway of an embedded member. DifferentialIT compares the response format with etcd's. */
@Timeout(60)
@Tag("long")
class GatewayTest {
    private static final String WATCH = "{\"create_request\":{\"key\":\"YQ==\"}}";

    @TempDir
    Path directory;

    private MetaStoreServer server;

    @BeforeEach
    void start() throws Exception {
        start(Map.of());
    }

    private void start(Map<Flag, String> options) throws Exception {
        MetaStoreServer.Builder builder = MetaStoreServer.builder()
                .dataDir(directory.resolve("m" + options.size()))
                .engine(StorageEngine.MEMORY);
        options.forEach(builder::option);
        server = builder.build().start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private RawHttp connect() throws IOException {
        return new RawHttp(server.clientEndpoints().get(0));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    @Test
    void nestedWriteGetsItsResponseOrHasNoEffect() throws Exception {
        try (RawHttp http = connect()) {
            for (int levels : new int[] {129, 151, 2000}) {
                assertThat(http.post("/v3/kv/txn", nestedPut(levels)).body()).contains("too many operations");
            }
            assertThat(http.post("/v3/kv/range", "{\"key\":\"YQ==\"}").body()).doesNotContain("kvs");

            Response deepest = http.post("/v3/kv/txn", nestedPut(128));
            assertThat(deepest.status()).isEqualTo(200);
            assertThat(deepest.body()).contains("response_put");
        }
    }

    private static String nestedPut(int levels) {
        return "{\"success\":[{\"requestTxn\":".repeat(levels - 1)
                + "{\"success\":[{\"requestPut\":{\"key\":\"YQ==\"}}]}"
                + "}]}".repeat(levels - 1);
    }

    @Test
    void putAndGetShareAConnection() throws Exception {
        try (RawHttp http = connect()) {
            Response put = http.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
            assertThat(put.status()).isEqualTo(200);
            assertThat(put.headers())
                    .containsEntry("content-type", "application/json")
                    .containsEntry("grpc-metadata-content-type", "application/grpc")
                    .containsEntry("access-control-allow-origin", "*");
            assertThat(http.post("/v3beta/kv/range", "{\"key\":\"YQ==\"}").body())
                    .contains("\"kvs\":[{\"key\":\"YQ==\",\"create_revision\":\"2\",\"mod_revision\":\"2\","
                            + "\"version\":\"1\",\"value\":\"Yg==\"}],\"count\":\"1\"}");
        }
    }

    @Test
    void pipelinedRequestsGetResponsesInOrder() throws Exception {
        try (RawHttp http = connect()) {
            StringBuilder all = new StringBuilder();
            for (int i = 0; i < 50; i++) {
                String body = "{\"key\":\"YQ==\",\"value\":\"%s\",\"prev_kv\":true}".formatted(base64("v" + i));
                all.append("POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(body.length(), body));
                all.append("OPTIONS /v3/kv/put HTTP/1.1\r\nHost: x\r\n\r\n");
            }
            http.sendRaw(all.toString().getBytes(ISO_8859_1));
            for (int i = 0; i < 50; i++) {
                String body = http.readResponse("POST").body();
                assertThat(body).contains("\"revision\":\"" + (i + 2) + "\"");
                if (i > 0) {
                    assertThat(body).contains("\"value\":\"" + base64("v" + (i - 1)) + "\"");
                }
                assertThat(http.readResponse("OPTIONS").body()).isEmpty();
            }
        }
    }

    @Test
    void watchContinuesAfterItsRequestBodyEnds() throws Exception {
        try (RawHttp watch = connect();
                RawHttp writer = connect()) {
            watch.send("POST", "/v3/watch", Map.of(), WATCH.getBytes(UTF_8));
            assertThat(watch.readHead("POST").headers()).containsEntry("transfer-encoding", "chunked");
            assertThat(watch.readLine()).startsWith("{\"result\":{\"header\":{").endsWith("\"created\":true}}");
            for (int i = 0; i < 3; i++) {
                writer.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
                assertThat(watch.readLine())
                        .contains("\"events\":[{\"kv\":{\"key\":\"YQ==\",")
                        .contains("\"version\":\"" + (i + 1) + "\"");
            }
        }
    }

    /** Nothing else detects that the client of an idle watch is gone. */
    @Test
    void httpPortsEnableTcpKeepalive() throws Exception {
        ProcFs.assumeMounted();
        server.close();
        int port = FreePorts.next();
        start(Map.of(Flag.LISTEN_CLIENT_HTTP_URLS, "http://127.0.0.1:" + port));
        try (RawHttp watch = new RawHttp("127.0.0.1:" + port)) {
            watch.send("POST", "/v3/watch", Map.of(), WATCH.getBytes(UTF_8));
            watch.readHead("POST");
            watch.readLine();
            assertThat(Eventually.holds(Duration.ofSeconds(20), () -> hasKeepaliveTimer(port)))
                    .isTrue();
        }
    }

    /** Returns whether a connection accepted on the port has the keepalive timer, number 2 in proc(5). */
    private static boolean hasKeepaliveTimer(int port) {
        String accepted = "\\s*\\d+: \\p{XDigit}+:%04X \\S+ 01 \\S+ 02:.*".formatted(port);
        for (String table : new String[] {"/proc/net/tcp", "/proc/net/tcp6"}) {
            try {
                if (Files.readAllLines(Path.of(table)).stream().anyMatch(line -> line.matches(accepted))) {
                    return true;
                }
            } catch (IOException missingTable) {
                // A kernel without IPv6.
            }
        }
        return false;
    }

    @Test
    void streamRequestsAreProcessedAsTheyArrive() throws Exception {
        try (RawHttp http = connect()) {
            http.sendRaw("POST /v3/lease/keepalive HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                    .getBytes(ISO_8859_1));
            sendChunk(http, "{\"ID\":1}");
            http.readHead("POST");
            assertThat(http.readLine()).endsWith("\"ID\":\"1\"}}");
            sendChunk(http, "{\"I");
            sendChunk(http, "D\":2}{\"ID\":3}");
            assertThat(http.readLine()).endsWith("\"ID\":\"2\"}}");
            assertThat(http.readLine()).endsWith("\"ID\":\"3\"}}");
            sendChunk(http, "");
            assertThat(http.readLine()).isEmpty();
            assertThat(http.post("/v3/kv/range", "{\"key\":\"YQ==\"}").status()).isEqualTo(200);
        }
    }

    private static void sendChunk(RawHttp http, String text) throws IOException {
        http.sendRaw("%x\r\n%s\r\n".formatted(text.length(), text).getBytes(ISO_8859_1));
    }

    @Test
    void aSnapshotIsADatabaseWithItsChecksum() throws Exception {
        try (RawHttp http = connect()) {
            http.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"%s\"}".formatted(base64("x".repeat(1_000_000))));
            http.send("POST", "/v3/maintenance/snapshot", Map.of(), new byte[0]);
            http.readHead("POST");
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            for (String line = http.readLine(); !line.isEmpty(); line = http.readLine()) {
                assertThat(line).startsWith("{\"result\":{").contains("\"blob\":\"");
                int blob = line.indexOf("\"blob\":\"") + "\"blob\":\"".length();
                file.writeBytes(Base64.getDecoder().decode(line.substring(blob, line.indexOf('"', blob))));
            }

            byte[] all = file.toByteArray();
            byte[] database = Arrays.copyOf(all, all.length - 32);
            assertThat(database.length).isGreaterThan(1_000_000);
            assertThat(MessageDigest.getInstance("SHA-256").digest(database))
                    .isEqualTo(Arrays.copyOfRange(all, database.length, all.length));
        }
    }

    @Test
    void observersReceiveTheElectedLeader() throws Exception {
        try (RawHttp observer = connect();
                RawHttp candidate = connect()) {
            candidate.post("/v3/election/campaign", "{\"name\":\"ZQ==\",\"value\":\"YQ==\"}");
            observer.send("POST", "/v3/election/observe", Map.of(), "{\"name\":\"ZQ==\"}".getBytes(UTF_8));
            observer.readHead("POST");
            assertThat(observer.readLine()).contains("\"kv\":{\"key\":", "\"value\":\"YQ==\"");
        }
    }

    @Test
    void disconnectedLockWaiterLeavesTheQueue() throws Exception {
        String locks =
                "{\"key\":\"%s\",\"range_end\":\"%s\",\"count_only\":true}".formatted(base64("l/"), base64("l0"));
        try (RawHttp http = connect()) {
            assertThat(http.post("/v3/lock/lock", "{\"name\":\"bA==\"}").status())
                    .isEqualTo(200);
            try (RawHttp waiting = connect()) {
                waiting.send("POST", "/v3/lock/lock", Map.of(), "{\"name\":\"bA==\"}".getBytes(UTF_8));
                assertThat(Eventually.holds(
                                Duration.ofSeconds(20), () -> count(http, locks).contains("\"count\":\"2\"")))
                        .isTrue();
            }
            assertThat(Eventually.holds(
                            Duration.ofSeconds(20), () -> count(http, locks).contains("\"count\":\"1\"")))
                    .isTrue();
        }
    }

    private static String count(RawHttp http, String range) {
        try {
            return http.post("/v3/kv/range", range).body();
        } catch (IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }

    @Test
    void stalledReaderReceivesEverythingWhenItResumes() throws Exception {
        String value = base64("x".repeat(30_000));
        try (RawHttp watch = connect();
                RawHttp writer = connect()) {
            watch.send("POST", "/v3/watch", Map.of(), WATCH.getBytes(UTF_8));
            watch.readHead("POST");
            watch.readLine();
            int events = 300;
            for (int i = 0; i < events; i++) {
                writer.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"%s\"}".formatted(value));
            }
            int seen = 0;
            while (seen < events) {
                String line = watch.readLine();
                for (int at = line.indexOf("\"version\":"); at >= 0; at = line.indexOf("\"version\":", at + 1)) {
                    seen++;
                    assertThat(line.substring(at)).startsWith("\"version\":\"" + seen + "\"");
                }
            }
        }
    }

    @Test
    void aTokenIsTakenFromTheHeaders() throws Exception {
        try (RawHttp http = connect()) {
            String token = enableAuth(http);
            byte[] range = "{\"key\":\"YQ==\"}".getBytes(UTF_8);

            assertThat(http.post("/v3/kv/range", "{\"key\":\"YQ==\"}").body())
                    .isEqualTo("{\"code\":3,\"message\":\"etcdserver: user name is empty\"}");
            for (Map<String, String> headers : java.util.List.of(
                    Map.of("Authorization", token),
                    Map.of("Authorization", "Bearer " + token),
                    Map.of("grpc-metadata-token", token))) {
                assertThat(http.exchange("POST", "/v3/kv/range", headers, range).status())
                        .isEqualTo(200);
            }
            Response wrong = http.exchange("POST", "/v3/kv/range", Map.of("Authorization", "nonsense"), range);
            assertThat(wrong.status()).isEqualTo(401);
            assertThat(wrong.headers()).containsEntry("www-authenticate", "etcdserver: invalid auth token");
        }
    }

    /** Enables auth and returns root's token. */
    private static String enableAuth(RawHttp http) throws IOException {
        http.post("/v3/auth/user/add", "{\"name\":\"root\",\"password\":\"p\"}");
        http.post("/v3/auth/role/add", "{\"name\":\"root\"}");
        http.post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
        assertThat(http.post("/v3/auth/enable", "{}").status()).isEqualTo(200);
        Response login = http.post("/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"p\"}");
        return login.body().replaceAll(".*\"token\":\"([^\"]+)\".*", "$1");
    }

    /** Browsers cannot set other headers on a WebSocket. */
    @Test
    void webSocketTokenComesFromItsProtocolOrACookie() throws Exception {
        String token;
        try (RawHttp http = connect()) {
            token = enableAuth(http);
        }
        String protocol = "Sec-WebSocket-Protocol: Bearer, ";
        String cookie = "Cookie: a=b; token=";

        assertThat(rangeByWebSocket(protocol + token)).startsWith("{\"header\":{");
        assertThat(rangeByWebSocket(cookie + token)).startsWith("{\"header\":{");
        assertThat(rangeByWebSocket(protocol + "nonsense\r\n" + cookie + token)).startsWith("{\"header\":{");
        assertThat(rangeByWebSocket(protocol + "nonsense"))
                .isEqualTo("{\"code\":16,\"message\":\"etcdserver: invalid auth token\"}");
        assertThat(rangeByWebSocket("Origin: http://localhost"))
                .isEqualTo("{\"code\":3,\"message\":\"etcdserver: user name is empty\"}");
    }

    private String rangeByWebSocket(String headers) throws IOException {
        try (RawHttp http = connect()) {
            RawWebSocket.upgrade(http, "/v3/kv/range", headers);
            sendFrame(http, "{\"key\":\"YQ==\"}");
            return readFrame(http);
        }
    }

    @Test
    void bodySizeIsLimited() throws Exception {
        try (RawHttp http = connect()) {
            Response large = http.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"" + "QUJD".repeat(800_000) + "\"}");
            assertThat(large.status()).isEqualTo(429);
            assertThat(large.body())
                    .isEqualTo(
                            "{\"code\":8,\"message\":\"grpc: received message larger than max (2400008 vs. 2097152)\"}");
            Response endless = http.post("/v3/kv/put", "{\"x\":\"" + "a".repeat(20 << 20) + "\"}");
            assertThat(endless.status()).isEqualTo(429);
            assertThat(http.post("/v3/kv/range", "{\"key\":\"YQ==\"}").status()).isEqualTo(200);
        }
    }

    /** The remaining input cannot be parsed, so the next request would never get a response. */
    @Test
    void aBodyThatIsMalformedIsRefusedAndEndsItsConnection() throws Exception {
        String rest = " /v3/auth/status HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nno length\r\n";
        for (String method : new String[] {"POST", "OPTIONS"}) {
            try (RawHttp http = connect()) {
                http.sendRaw((method + rest).getBytes(ISO_8859_1));
                assertThat(http.readResponse(method).status()).isEqualTo(method.equals("POST") ? 400 : 200);
                assertThat(http.readRaw()).isEqualTo(-1);
            }
        }
    }

    @Test
    void webSocketCarriesRequestsAndResponses() throws Exception {
        try (RawHttp http = connect();
                RawHttp writer = connect()) {
            assertThat(upgrade(http).headers())
                    .containsEntry("sec-websocket-accept", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")
                    .containsEntry("sec-websocket-protocol", "Bearer");
            sendFrame(http, WATCH);
            assertThat(readFrame(http)).startsWith("{\"result\":").endsWith("\"created\":true}}");
            writer.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
            assertThat(readFrame(http))
                    .contains("\"events\":[{\"kv\":{\"key\":\"YQ==\"")
                    .endsWith("}");
            sendFrame(http, "{\"cancel_request\":{}}");
            assertThat(readFrame(http)).endsWith("\"canceled\":true}}");
        }
    }

    private static Response upgrade(RawHttp http) throws IOException {
        return RawWebSocket.upgrade(http, "/v3/watch", "Sec-WebSocket-Protocol: Bearer, token");
    }

    /** Browsers report a broken connection if their close frame is not acknowledged. */
    @Test
    void webSocketCloseIsAcknowledged() throws Exception {
        try (RawHttp http = connect()) {
            upgrade(http);
            byte[] goingAway = {(byte) 0x88, (byte) 0x82, 0, 0, 0, 0, 3, (byte) 0xe9}; // masked with zeros
            http.sendRaw(goingAway);

            for (int expectedByte : new int[] {0x88, 2, 3, 0xe9, -1}) {
                assertThat(http.readRaw()).isEqualTo(expectedByte);
            }
        }
    }

    /**
     * Otherwise the next request on the connection, possibly from another client of a proxy, gets the wrong response.
     */
    @Test
    void rejectedWebSocketGetsOneResponse() throws Exception {
        try (RawHttp http = connect()) {
            assertThat(http.post("/v3/nothing", "{}").status()).isEqualTo(404);
            String request = "GET /v3/watch HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n";
            Map<String, Integer> answers = Map.of(
                    "Sec-WebSocket-Version: 99\r\n", 426,
                    "Sec-WebSocket-Version: 13\r\n", 400,
                    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n", 400);
            for (Map.Entry<String, Integer> answer : answers.entrySet()) {
                http.sendRaw((request + answer.getKey() + "\r\n").getBytes(ISO_8859_1));
                assertThat(http.readResponse("GET").status()).isEqualTo(answer.getValue());
            }
            assertThat(http.post("/v3/kv/range", "{\"key\":\"YQ==\"}").status()).isEqualTo(200);
        }
    }

    @Test
    void onlyListedHostsAndOriginsAreServed() throws Exception {
        server.close();
        start(Map.of(Flag.HOST_WHITELIST, "localhost,other", Flag.CORS, "http://a,http://b"));
        try (RawHttp http = connect()) {
            byte[] range = "{\"key\":\"YQ==\"}".getBytes(UTF_8);
            assertThat(http.exchange("POST", "/v3/kv/range", Map.of("Origin", "http://b"), range)
                            .headers())
                    .containsEntry("access-control-allow-origin", "http://b");
            assertThat(http.exchange("POST", "/v3/kv/range", Map.of("Origin", "http://c"), range)
                            .headers())
                    .doesNotContainKey("access-control-allow-origin");
            http.sendRaw("GET /health HTTP/1.1\r\nHost: evil:2379\r\n\r\n".getBytes(ISO_8859_1));
            Response refused = http.readResponse("GET");
            assertThat(refused.status()).isEqualTo(421);
            assertThat(refused.body()).contains("etcd --host-whitelist \"evil\"");
            http.sendRaw("GET http://evil:2379/health HTTP/1.1\r\nHost: test\r\n\r\n".getBytes(ISO_8859_1));
            assertThat(http.readResponse("GET").status()).isEqualTo(421);
        }
    }

    @Test
    void anEmptyListAllowsAll() throws Exception {
        server.close();
        start(Map.of(Flag.HOST_WHITELIST, "", Flag.CORS, ""));
        try (RawHttp http = connect()) {
            http.sendRaw("GET /health HTTP/1.1\r\nHost: any:2379\r\n\r\n".getBytes(ISO_8859_1));
            Response answer = http.readResponse("GET");
            assertThat(answer.status()).isEqualTo(200);
            assertThat(answer.headers()).containsEntry("access-control-allow-origin", "*");
        }
    }

    @Test
    void disabledGatewayServesNoRoutes() throws Exception {
        server.close();
        start(Map.of(Flag.ENABLE_GRPC_GATEWAY, "false"));
        try (RawHttp http = connect()) {
            Response answer = http.post("/v3/kv/range", "{}");
            assertThat(answer.status()).isEqualTo(404);
            assertThat(answer.body()).isEqualTo("404 page not found\n");
        }
    }
}
