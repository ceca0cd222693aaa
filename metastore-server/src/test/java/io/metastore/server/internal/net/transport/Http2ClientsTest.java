package io.metastore.server.internal.net.transport;

import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.net.admission.HttpAdmission;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.http.RawHttp;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTP/2 traffic from proxies, from paused clients and from clients that flood the server. */
@Timeout(120)
@Tag("long")
class Http2ClientsTest {
    private static final String JSON_WATCH = "{\"create_request\":{\"key\":\"aw==\"}}";
    private static final String CANCEL = "\0\0\0\10";

    @TempDir
    Path directory;

    private final URI plain = URI.create("http://127.0.0.1:" + FreePorts.next());
    private final URI tls = URI.create("https://127.0.0.1:" + FreePorts.next());
    private EmbeddedMember member;

    private void start(String keepalive) throws Exception {
        member = EmbeddedMember.start(
                directory,
                ServerConfig.StorageEngine.MEMORY,
                Map.of(
                        Flag.LISTEN_CLIENT_URLS,
                        plain + "," + tls,
                        Flag.ADVERTISE_CLIENT_URLS,
                        plain.toString(),
                        Flag.CORS,
                        "https://listed.example",
                        Flag.AUTO_TLS,
                        "true",
                        Flag.GRPC_KEEPALIVE_INTERVAL,
                        keepalive,
                        Flag.GRPC_KEEPALIVE_TIMEOUT,
                        keepalive));
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @Test
    void grpcAndHttpShareAConnection() throws Exception {
        start("0s");
        for (URI url : List.of(plain, tls)) {
            try (RawHttp2 client = new RawHttp2(url)) {
                assertThat(client.await(DATA, client.get("/health"))).contains("\"health\":\"true\"");
                int watch = watch(client);
                int canceled = client.post("/v3/watch", "application/json", JSON_WATCH);
                assertThat(client.await(DATA, canceled)).contains("\"created\":true");
                client.send(RST_STREAM, 0, canceled, CANCEL);
                awaitWatchers(1);

                client.post("/v3/kv/put", "application/json", "{\"key\":\"aw==\",\"value\":\"aGVsbG8=\"}");
                assertThat(client.await(DATA, watch)).contains("hello");
                client.await(DATA, client.post("/v3/watch", "application/json", JSON_WATCH));
            }
            awaitWatchers(0);
        }
    }

    @Test
    void httpBodiesMayExceedTheFlowControlWindows() throws Exception {
        start("0s");
        HttpClient client =
                HttpClient.newBuilder().sslContext(RawHttp2.trustingContext()).build();
        String value = "abcd".repeat(400_000);
        try (Stream<String> events = client.send(post("/v3/watch", JSON_WATCH), BodyHandlers.ofLines())
                .body()) {
            var response = client.send(
                    post("/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"" + value + "\"}"), BodyHandlers.ofString());
            assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(response.statusCode()).isEqualTo(200);
            assertThat(events.anyMatch(line -> line.contains(value))).isTrue();
        }
        String renewals = ("{\"ID\":1}" + " ".repeat(1000)).repeat(3000);
        assertThat(client.send(post("/v3/lease/keepalive", renewals), BodyHandlers.ofLines())
                        .body()
                        .count())
                .isEqualTo(3000);
    }

    @Test
    void pausedClientIsDroppedWithoutCancelingItsCalls() throws Exception {
        start("1s");
        try (RawHttp2 secure = new RawHttp2(tls);
                RawHttp2 insecure = new RawHttp2(plain)) {
            watch(secure);
            watch(insecure);

            assertDropped(secure, Http2Error.NO_ERROR, "");
            assertDropped(insecure, Http2Error.NO_ERROR, "");
        }
        awaitWatchers(0);
    }

    @Test
    void resetOfAStreamWithAQueuedResponseIsNotAnError() throws Exception {
        start("0s");
        try (RawHttp2 client = new RawHttp2(plain)) {
            client.send(Http2FrameTypes.SETTINGS, 0, 0, "\0\4\0\0\0\1"); // a stream window of one byte
            int watch = watch(client);

            client.send(RST_STREAM, 0, watch, CANCEL);

            awaitWatchers(0);
            assertThat(client.ping()).isTrue();
            assertThat(client.received()).noneMatch(frame -> frame.type() == RST_STREAM);
        }
    }

    @Test
    void tlsClientsMayPingOften() throws Exception {
        start("0s");
        try (RawHttp2 client = new RawHttp2(tls)) {
            int watch = watch(client);
            for (int i = 0; i < 100; i++) {
                assertThat(client.ping()).isTrue();
            }
            PutRequest put = Requests.put("k", "hello");
            var unused = KVGrpc.newBlockingStub(member.channel()).put(put);

            assertThat(client.await(DATA, watch)).contains("hello");
        }
    }

    @Test
    void pingFloodDropsTheConnectionWithoutCancelingItsCalls() throws Exception {
        start("0s");
        for (URI url : List.of(plain, tls)) {
            try (RawHttp2 client = new RawHttp2(url)) {
                watch(client);
                int acknowledged = 0;
                while (client.ping()) {
                    assertThat(++acknowledged).isLessThan(url.equals(tls) ? 100_000 : 10);
                }
                assertDropped(client, Http2Error.ENHANCE_YOUR_CALM, "too_many_pings");
            }
        }
    }

    @Test
    void resetFloodDropsTheConnectionWithARetryableCode() throws Exception {
        start("0s");
        try (RawHttp2 client = new RawHttp2(plain)) {
            for (int i = 0; i <= 20_000; i++) {
                client.send(RST_STREAM, 0, client.startPost("/v3/absent", "text/plain"), CANCEL);
            }
            assertThat(client.await(GO_AWAY, 0)).endsWith("\0\0\0\0too_many_rststreams");
        }
    }

    /** Stock clients end a watch or a single renewal in this way. */
    @Test
    void callsThatAreCanceledAfterTheirResponseAreNoFlood() throws Exception {
        start("0s");
        ManagedChannel channel = member.connect();
        try {
            CompletableFuture<Status> bystander = new CompletableFuture<>();
            startWatch(channel, call -> {}, bystander::complete);
            Semaphore open = new Semaphore(200);
            for (int i = 0; i < 21_000; i++) {
                open.acquire();
                startWatch(channel, call -> call.cancel("done", null), status -> open.release());
            }
            open.acquire(200);

            assertThat(bystander).isNotDone();
        } finally {
            channel.shutdownNow();
        }
    }

    private static void startWatch(Channel channel, Consumer<ClientCall<?, ?>> onHeaders, Consumer<Status> onClose) {
        var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withExecutor(Runnable::run));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        onHeaders.accept(call);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        onClose.accept(status);
                    }
                },
                new Metadata());
    }

    @Test
    void trailersEndACallAndItsWatches() throws Exception {
        start("0s");
        try (RawHttp2 client = new RawHttp2(plain)) {
            int stream = client.startPost("/etcdserverpb.Watch/Watch", "application/grpc");
            client.send(DATA, 0, stream, "\0\0\0\0\5\n\3\n\1k");
            client.await(DATA, stream);

            client.repeatHeaders(stream, "/etcdserverpb.Watch/Watch");

            awaitWatchers(0);
            watch(client);
        }
    }

    @Test
    void excessHttpRequestsAreRefusedAndGrpcContinues() throws Exception {
        start("0s");
        try (RawHttp2 client = new RawHttp2(plain)) {
            for (int i = 0; i < HttpAdmission.MAX_REQUESTS; i++) {
                client.startPost("/v3/absent", "text/plain");
            }
            assertThat(client.await(RST_STREAM, client.get("/health")))
                    .isEqualTo("\0\0\0" + (char) Http2Error.REFUSED_STREAM.code());
            watch(client);
        }
    }

    @Test
    void onlyListedOriginsMayCallGrpc() throws Exception {
        start("0s");
        try (RawHttp2 client = new RawHttp2(plain)) {
            String path = "/etcdserverpb.Cluster/MemberList";
            assertThat(client.await(DATA, client.startGrpcFromPage(path, "https://other.example")))
                    .startsWith("403");

            int listed = client.startGrpcFromPage(path, "https://listed.example");
            client.send(DATA, Http2Flags.END_STREAM, listed, "\0\0\0\0\0");
            assertThat(client.await(DATA, listed)).contains(plain.toString());
        }
    }

    /** Opens a gRPC watch of the key {@code k}. */
    private static int watch(RawHttp2 client) throws IOException {
        int stream = client.post("/etcdserverpb.Watch/Watch", "application/grpc+proto", "\0\0\0\0\5\n\3\n\1k");
        client.await(DATA, stream);
        return stream;
    }

    private static void assertDropped(RawHttp2 client, Http2Error code, String reason) throws IOException {
        assertThat(client.readUntilClosed())
                .filteredOn(frame -> frame.type() == GO_AWAY || frame.type() == RST_STREAM)
                .containsExactly(new RawHttp2.Frame(GO_AWAY, 0, "\0\0\0\1\0\0\0" + (char) code.code() + reason));
    }

    private HttpRequest post(String path, String body) {
        return HttpRequest.newBuilder(tls.resolve(path))
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
    }

    private void awaitWatchers(int count) {
        Eventually.await(Duration.ofSeconds(30), () -> count + " watchers", () -> {
            try (RawHttp http = new RawHttp(plain.getAuthority())) {
                return http.exchange("GET", "/metrics", Map.of(), new byte[0])
                        .body()
                        .contains("\netcd_debugging_mvcc_watcher_total " + count);
            }
        });
    }
}
