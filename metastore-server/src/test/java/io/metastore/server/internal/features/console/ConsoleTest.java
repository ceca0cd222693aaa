package io.metastore.server.internal.features.console;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.grpc.Channel;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.internal.services.grpc.watch.WatchCall;
import io.metastore.server.internal.services.http.RawHttp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The console's HTTP routes. The browser tests are in {@code src/test/console}. */
@Timeout(60)
@Tag("long")
class ConsoleTest {
    private static final String MARKER = "X-MetaStore-Console";
    private static final String PUT_A = "{\"success\":[{\"request_put\":{\"key\":\"YQ==\"}}]}";

    @TempDir
    Path directory;

    private EmbeddedMember member;
    private String token = "";

    private void start(Flag flag, String value) throws Exception {
        Map<Flag, String> flags = new HashMap<>(Map.of(Flag.ENABLE_CONSOLE, "true"));
        flags.put(flag, value);
        member = EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY, flags);
    }

    private void start() throws Exception {
        start(Flag.TRAFFIC_SAMPLING, "1");
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void isOffByDefault() throws Exception {
        member = EmbeddedMember.start(directory, ServerConfig.StorageEngine.MEMORY);

        assertThat(post("api/session", "{}").status()).isEqualTo(404);
        assertThat(post("v3/kv/txn", PUT_A).status()).isEqualTo(404);
    }

    @Test
    void servesOnlyWebAssets() throws Exception {
        start();
        try (RawHttp http = connect()) {
            assertThat(http.exchange("GET", "/console/app.js", Map.of(), new byte[0])
                            .headers())
                    .containsEntry("content-type", "text/javascript; charset=utf-8")
                    .containsKey("content-security-policy");
            for (String path : List.of("missing.js", "package.json", "lib/", "%2e%2e/Console.class", "api/session")) {
                assertThat(http.exchange("GET", "/console/" + path, Map.of(), new byte[0])
                                .status())
                        .as(path)
                        .isEqualTo(404);
            }
        }
    }

    @Test
    void refusesCrossSiteRequestsWhileTheGatewayKeepsCors() throws Exception {
        start(Flag.CORS, "*");
        String other = "http://other.example";
        List<Map<String, String>> crossSite = List.of(
                Map.of(),
                Map.of("Origin", other),
                Map.of("Origin", other, "Access-Control-Request-Headers", MARKER),
                Map.of(MARKER, "1", "Sec-Fetch-Site", "same-site"));
        try (RawHttp http = connect()) {
            for (Map<String, String> headers : crossSite) {
                for (String path : List.of("v3/kv/txn", "v3/kv/%74xn", "v3/auth/authenticate", "api/children")) {
                    for (String method : List.of("POST", "OPTIONS")) {
                        RawHttp.Response response =
                                http.exchange(method, "/console/" + path, headers, PUT_A.getBytes(UTF_8));
                        assertThat(response.status())
                                .as("%s %s %s", method, path, headers)
                                .isEqualTo(403);
                        assertThat(response.headers()).doesNotContainKey("access-control-allow-origin");
                    }
                }
            }
            assertThat(http.post("/%63onsole/v3/kv/txn", PUT_A).status()).isEqualTo(404);
            assertThat(AuthFixture.get(member.channel(), "a")).isZero();

            assertThat(http.exchange("POST", "/v3/kv/txn", Map.of("Origin", other), PUT_A.getBytes(UTF_8))
                            .headers())
                    .containsEntry("access-control-allow-origin", "*")
                    .doesNotContainKey("content-security-policy");
            assertThat(AuthFixture.get(member.channel(), "a")).isOne();
        }
    }

    @Test
    void worksBehindAProxyThatRewritesHostAndBuffers() throws Exception {
        start();
        Map<String, String> proxied = Map.of(MARKER, "1", "Origin", "http://console.example");
        try (RawHttp http = connect()) {
            assertThat(http.exchange("POST", "/console/v3/kv/txn", proxied, PUT_A.getBytes(UTF_8))
                            .status())
                    .isEqualTo(200);
            http.send("POST", "/console/v3/watch", proxied, "{\"create_request\":{\"key\":\"YQ==\"}}".getBytes(UTF_8));
            assertThat(http.readHead("POST").headers()).containsEntry("x-accel-buffering", "no");
        }
    }

    @Test
    void worksWithoutTheGatewayAndDoesNotExposeItsOtherRoutes() throws Exception {
        start(Flag.ENABLE_GRPC_GATEWAY, "false");

        assertThat(post("v3/kv/txn", PUT_A).headers()).containsEntry("cache-control", "no-store");
        assertThat(AuthFixture.get(member.channel(), "a")).isOne();
        assertThat(post("v3/maintenance/snapshot", "{}").status()).isEqualTo(404);
        try (RawHttp http = connect()) {
            assertThat(http.post("/v3/kv/txn", PUT_A).status()).isEqualTo(404);
        }
    }

    @Test
    void readOnlyModeRefusesWritesEvenFromRoot() throws Exception {
        start(Flag.CONSOLE_READ_ONLY, "true");
        new AuthFixture(member.channel()).setUp().enable();
        token = consoleToken("root", AuthFixture.ROOT_PASSWORD);

        assertThat(post("v3/kv/txn", PUT_A).body()).contains("the console is read-only");
        for (String path : List.of("v3/kv/txn?x", "v3/kv/%74xn", "v3/kv/txn/", "v3/kv/put", "v3/kv/deleterange")) {
            assertThat(post(path, PUT_A).status()).as(path).isEqualTo(404);
        }
        assertThat(post("v3/kv/range", "{\"key\":\"YQ==\"}").body()).contains("\"revision\":\"1\"");
    }

    @Test
    void everyQueryNeedsAValidToken() throws Exception {
        start();
        new AuthFixture(member.channel()).setUp().enable();
        for (String name : List.of(
                "session",
                "overview",
                "children",
                "search",
                "search-deleted",
                "exist",
                "key",
                "skips",
                "leases",
                "lease-keys",
                "traffic")) {
            token = "";
            assertThat(post("api/" + name, "{}").body()).contains("user name is empty");
            token = "expired.1";
            assertThat(post("api/" + name, "{}").status()).isEqualTo(401);
        }
    }

    @Test
    void logoutEndsOneTokenAndItsStreams() throws Exception {
        start(Flag.CONSOLE_READ_ONLY, "true");
        AuthFixture auth = new AuthFixture(member.channel()).setUp().enable();
        token = auth.token("alice", AuthFixture.ALICE_PASSWORD);
        WatchCall ended = watchKeyA(auth.as(token));
        WatchCall other = watchKeyA(auth.alice());

        assertThat(query("logout", "{}")).hasToString("{\"ended\":true}");

        assertThat(ended.end().getDescription()).isEqualTo(EtcdError.INVALID_AUTH_TOKEN.text());
        assertThat(post("v3/kv/range", "{\"key\":\"YQ==\"}").status()).isEqualTo(401);
        AuthFixture.put(auth.root(), "a");
        assertThat(other.next().getEventsCount()).isOne();
        other.cancel();
    }

    @Test
    void logoutEndsAllConsoleLoginsOfItsUserAndNoOtherToken() throws Exception {
        start();
        AuthFixture auth = new AuthFixture(member.channel()).setUp().enable();
        String otherTab = consoleToken("alice", AuthFixture.ALICE_PASSWORD);
        String otherUser = consoleToken("root", AuthFixture.ROOT_PASSWORD);
        String program = auth.token("alice", AuthFixture.ALICE_PASSWORD);
        WatchCall ended = watchKeyA(auth.as(otherTab));
        List<WatchCall> kept = List.of(watchKeyA(auth.as(otherUser)), watchKeyA(auth.as(program)));

        token = consoleToken("alice", AuthFixture.ALICE_PASSWORD);
        assertThat(query("logout", "{}")).hasToString("{\"ended\":true}");

        assertThat(ended.end().getDescription()).isEqualTo(EtcdError.INVALID_AUTH_TOKEN.text());
        assertThat(sessionStatus(otherTab)).isEqualTo(401);
        assertThat(sessionStatus(otherUser)).isEqualTo(200);
        assertThat(sessionStatus(program)).isEqualTo(200);
        assertThat(sessionStatus(consoleToken("alice", AuthFixture.ALICE_PASSWORD)))
                .isEqualTo(200);
        AuthFixture.put(auth.root(), "a");
        for (WatchCall watch : kept) {
            assertThat(watch.next().getEventsCount()).isOne();
            watch.cancel();
        }
    }

    @Test
    void logoutWithATokenThatTheMemberHasDroppedEndsTheOtherConsoleLogins() throws Exception {
        start();
        new AuthFixture(member.channel()).setUp().enable();
        String otherTab = consoleToken("alice", AuthFixture.ALICE_PASSWORD);
        String dropped = otherTab.replaceFirst("-.*", "-abcdefghijklmnop.3");
        assertThat(sessionStatus(dropped)).isEqualTo(401);

        token = dropped;
        assertThat(query("logout", "{}")).hasToString("{\"ended\":true}");

        assertThat(sessionStatus(otherTab)).isEqualTo(401);
    }

    private String consoleToken(String user, String password) throws IOException {
        String login = "{\"name\":\"" + user + "\",\"password\":\"" + password + "\"}";
        return JsonParser.parseString(post("v3/auth/authenticate", login).body())
                .getAsJsonObject()
                .get("token")
                .getAsString();
    }

    private int sessionStatus(String candidate) throws IOException {
        token = candidate;
        return post("api/session", "{}").status();
    }

    @Test
    void logoutAcceptsATokenThatOnlyOtherMembersMayKnow() throws Exception {
        start();
        new AuthFixture(member.channel()).setUp().enable();

        token = "garbage";
        assertThat(post("api/logout", "{}").status()).isEqualTo(401);
        token = "abcdefghijklmnop.3";
        assertThat(query("logout", "{}")).hasToString("{\"ended\":true}");
    }

    @Test
    void inventedTokensAreRateLimitedAndEndNoSession() throws Exception {
        start();
        String real = new AuthFixture(member.channel()).setUp().enable().token("alice", AuthFixture.ALICE_PASSWORD);
        token = "abcdefghijklmnop" + real.substring(real.indexOf('.'));
        Stopwatch elapsed = Stopwatch.createStarted();
        long accepted = 0;
        for (int i = 0; i < 100; i++) {
            accepted += post("api/logout", "{}").status() == 200 ? 1 : 0;
        }

        // The limiter saves one permit, and lends another.
        assertThat(accepted).isBetween(1L, elapsed.elapsed().toSeconds() + 2);
        token = real;
        assertThat(post("api/session", "{}").status()).isEqualTo(200);
        assertThat(query("logout", "{}")).hasToString("{\"ended\":true}");
    }

    @Test
    void restrictedUserFindsOnlyReadableDeletedKeys() throws Exception {
        start();
        lease(1, "a", "secret/1");
        var unused = member.deleteAllKeys();
        token = new AuthFixture(member.channel()).setUp().enable().token("alice", AuthFixture.ALICE_PASSWORD);

        assertThat(query("search-deleted", "{}")).hasToString("{\"keys\":[\"YQ==\"],\"scanned\":1}");
        assertThat(post("api/key", "{\"key\":\"" + base64("secret/1") + "\",\"revision\":\"3\"}")
                        .body())
                .contains("permission denied");
    }

    @Test
    void logoutReportsThatAJwtStaysValid() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "shared");
        directory = directory.resolve("data");
        start(Flag.AUTH_TOKEN, "jwt,sign-method=HS256,priv-key=" + secret);
        token = new AuthFixture(member.channel()).setUp().enable().token("alice", AuthFixture.ALICE_PASSWORD);

        assertThat(query("logout", "{}")).hasToString("{\"ended\":false}");
    }

    private static WatchCall watchKeyA(Channel caller) throws InterruptedException {
        WatchCall call = WatchCall.open(caller);
        call.create("a");
        assertThat(call.next().getCanceled()).isFalse();
        return call;
    }

    @Test
    void restrictedUserSeesOnlyReadableKeys() throws Exception {
        start();
        lease(1, "a", "shared/mine", "shared/secret");
        lease(2, "secret/1");
        lease(3);
        AuthFixture auth = new AuthFixture(member.channel()).setUp().enable();
        auth.grant("r", Permission.Type.READ, "shared/mine", "");
        auth.grant("r", Permission.Type.WRITE, "secret/", "secret0");
        token = auth.token("alice", AuthFixture.ALICE_PASSWORD);

        JsonObject level = query("children", "{\"delimiter\":\"Lw==\"}");
        assertThat(column(level, "children", "name")).containsExactly(base64("a"), base64("shared/"));
        assertThat(column(level, "children", "keys")).containsExactly("1", "1");
        assertThat(column(level, "children", "bytes")).containsExactly("11", "21");
        assertThat(column(query("leases", "{}"), "leases", "keys")).containsExactly("2");
        assertThat(query("lease-keys", "{\"id\":\"1\"}").getAsJsonArray("keys"))
                .map(JsonElement::getAsString)
                .containsExactly(base64("a"), base64("shared/mine"));
        assertThat(query("lease-keys", "{\"id\":\"2\"}").getAsJsonArray("keys")).isEmpty();
        String names = base64("a") + "," + base64("a2") + "," + base64("secret/1");
        assertThat(post("api/exist", "{\"keys\":\"" + names + "\"}").body()).isEqualTo("[true,false,false]");
        for (String text : List.of("0000000000000002", "2")) {
            assertThat(column(query("leases", "{\"text\":\"" + base64(text) + "\"}"), "leases", "id"))
                    .isEmpty();
        }
        assertThat(column(query("leases", "{\"text\":\"" + base64("0000000000000001") + "\"}"), "leases", "id"))
                .containsExactly("1");
        assertThat(query("overview", "{}").toString())
                .contains("\"keys\":\"2\"")
                .doesNotContain("storage");
        assertThat(post("api/key", "{\"key\":\"" + base64("secret/1") + "\"}").status())
                .isEqualTo(403);

        assertThat(query("search", "{\"text\":\"" + base64("E") + "\"}"))
                .hasToString("{\"keys\":[\"" + base64("shared/mine") + "\"],\"scanned\":2}");

        auth.revoke("r", "shared/mine", "");
        assertThat(column(query("children", "{}"), "children", "name")).containsExactly(base64("a"));
    }

    @Test
    void trafficRequiresTheRootRole() throws Exception {
        start();
        assertThat(AuthFixture.get(member.channel(), "absent")).isZero();
        AuthFixture auth = new AuthFixture(member.channel()).setUp().enable();

        token = auth.token("alice", AuthFixture.ALICE_PASSWORD);
        assertThat(post("api/traffic", "{}").status()).isEqualTo(403);
        token = auth.token("root", AuthFixture.ROOT_PASSWORD);
        assertThat(column(query("traffic", "{}"), "reads", "key")).containsExactly(base64("absent"));
    }

    @Test
    void pagesLeasesAndTheirKeys() throws Exception {
        start();
        for (int id = 1; id <= 50; id++) {
            lease(id);
        }
        lease(-2, IntStream.rangeClosed(100, 200).mapToObj(i -> "k" + i).toArray(String[]::new));

        JsonObject last = query("leases", "{\"from\":" + query("leases", "{}").get("next") + "}");
        assertThat(column(last, "leases", "id")).containsExactly("-2");
        assertThat(column(last, "leases", "moreKeys")).containsExactly("true");
        JsonElement next = query("lease-keys", "{\"id\":\"-2\"}").get("next");
        assertThat(query("lease-keys", "{\"id\":\"-2\",\"from\":" + next + "}").getAsJsonArray("keys"))
                .map(JsonElement::getAsString)
                .containsExactly(base64("k200"));
    }

    /** With few leases the query probes each one; with many it scans the readable keys. */
    @ParameterizedTest
    @ValueSource(ints = {1, 60})
    void hiddenLeasesAffectNeitherRowsNorPaging(int hidden) throws Exception {
        start();
        for (int id = 1; id <= hidden; id++) {
            lease(id, "hidden" + id);
        }
        lease(-2, IntStream.range(0, 70).mapToObj(i -> "r" + i).toArray(String[]::new));
        lease(100, "a");
        token = new AuthFixture(member.channel()).setUp().enable().token("alice", AuthFixture.ALICE_PASSWORD);

        JsonObject page = query("leases", "{}");
        assertThat(column(page, "leases", "id")).containsExactly("100", "-2");
        assertThat(page.has("next")).isFalse();
        assertThat(column(query("leases", "{\"from\":101}"), "leases", "id")).containsExactly("-2");
    }

    @Test
    void explainsMalformedQueries() throws Exception {
        start();

        assertThat(post("api/search", "{}").body()).contains("must have 1 to 256 bytes");
        assertThat(post("api/exist", "{\"keys\":\"" + "YQ==,".repeat(101) + "\"}")
                        .body())
                .contains("more than 100 keys");
        assertThat(post("api/children", "[").body()).contains("must be a JSON object");
        assertThat(post("api/children", "{\"prefix\":\"!\"}").body()).contains("prefix must be base64");
        assertThat(post("api/children", "{\"prefix\":[]}").body()).contains("prefix must be a string");
        assertThat(post("api/leases", "{\"from\":\"x\"}").body()).contains("from must be a 64-bit integer");
        assertThat(post("api/children", "{\"x\":" + "[".repeat(300) + "]".repeat(300) + "}")
                        .body())
                .contains("at most 255 deep");
        assertThat(post(
                                "api/children",
                                IntStream.range(0, 33)
                                        .mapToObj(i -> "\"" + i + "\":0")
                                        .collect(Collectors.joining(",", "{", "}")))
                        .body())
                .contains("more than 32 fields");
        assertThat(post("api/children", " ".repeat(100_000)).body()).contains("exceeds 65536 bytes");
    }

    private void lease(long id, String... keys) {
        var lease = LeaseGrpc.newBlockingStub(member.channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
        for (String key : keys) {
            var unused = KVGrpc.newBlockingStub(member.channel())
                    .put(PutRequest.newBuilder()
                            .setKey(copyFromUtf8(key))
                            .setLease(lease.getID())
                            .build());
        }
    }

    private JsonObject query(String name, String body) throws IOException {
        RawHttp.Response response = post("api/" + name, body);
        assertThat(response.status()).as(response.body()).isEqualTo(200);
        return JsonParser.parseString(response.body()).getAsJsonObject();
    }

    private RawHttp.Response post(String path, String body) throws IOException {
        Map<String, String> headers =
                token.isEmpty() ? Map.of(MARKER, "1") : Map.of(MARKER, "1", "Authorization", token);
        try (RawHttp http = connect()) {
            return http.exchange("POST", "/console/" + path, headers, body.getBytes(UTF_8));
        }
    }

    private RawHttp connect() throws IOException {
        return new RawHttp(member.server().clientEndpoints().get(0));
    }

    private static List<String> column(JsonObject result, String table, String field) {
        return result.getAsJsonArray(table).asList().stream()
                .map(row -> row.getAsJsonObject().get(field).getAsString())
                .toList();
    }

    private static String base64(String key) {
        return Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
    }
}
