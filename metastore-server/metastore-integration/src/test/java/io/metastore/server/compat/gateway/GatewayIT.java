package io.metastore.server.compat.gateway;

import static io.metastore.server.internal.services.http.RawWebSocket.readFrame;
import static io.metastore.server.internal.services.http.RawWebSocket.sendFrame;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.compat.StorageVersions;
import io.metastore.server.compat.gateway.JsonRequests.Request;
import io.metastore.server.internal.services.http.RawHttp;
import io.metastore.server.internal.services.http.RawWebSocket;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares HTTP streams, origins and tokens with etcd. {@code DifferentialIT} covers the rest with random requests. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class GatewayIT {
    private static final int ROUNDS = 25;
    private static final String[] FLAGS = {"--bcrypt-cost=4", "--cors=http://a:8080,http://b:8080"};

    private final long seed = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);
    private final Random random = new Random(seed);

    @TempDir
    Path directory;

    @AutoClose
    private ProcessMember etcd;

    @AutoClose
    private ProcessMember ours;

    @AutoClose
    private GatewayPair gateways;

    @BeforeEach
    void start() throws Exception {
        System.out.println("GatewayIT seed " + seed);
        etcd = new ProcessMember(Binaries.etcd().withFlags(FLAGS), directory.resolve("etcd")).start();
        ours = new ProcessMember(Binaries.metastore().withFlags(FLAGS), directory.resolve("ours")).start();
        StorageVersions.awaitCurrent(etcd);
        gateways = new GatewayPair(etcd.endpoint(), ours.endpoint());
    }

    @Test
    void watchesDeliverSameEvents() throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            long start = random.nextInt(3) == 0 ? 1 + random.nextInt(2) : 0;
            String create =
                    "{\"create_request\":{\"key\":\"dw==\",\"range_end\":\"eA==\",\"start_revision\":%d,\"prev_kv\":%b}}"
                            .formatted(start, random.nextBoolean());
            try (RawHttp watchFirst = new RawHttp(etcd.endpoint());
                    RawHttp watchSecond = new RawHttp(ours.endpoint())) {
                for (RawHttp watch : List.of(watchFirst, watchSecond)) {
                    watch.send("POST", "/v3/watch", Map.of(), create.getBytes(UTF_8));
                }
                assertThat(JsonAnswers.comparable(watchSecond.readHead("POST")))
                        .isEqualTo(JsonAnswers.comparable(watchFirst.readHead("POST")));
                // The first response carries the revision at which the watch was created.
                assertThat(JsonAnswers.comparable(watchSecond.readLine()))
                        .isEqualTo(JsonAnswers.comparable(watchFirst.readLine()));
                for (int i = random.nextInt(6); i > 0; i--) {
                    gateways.compare(change());
                }
                gateways.compare(
                        Request.post("/v3/kv/put", "{\"key\":\"d2VuZA==\",\"value\":\"%s\"}".formatted(end(round))));
                assertThat(eventsTo(watchSecond, end(round)))
                        .as("seed %d round %d: %s", seed, round, create)
                        .isEqualTo(eventsTo(watchFirst, end(round)));
            }
        }
    }

    private static String end(int round) {
        return "%04d".formatted(round);
    }

    private Request change() {
        String key = random.nextBoolean() ? "d2E=" : "d2I=";
        return random.nextInt(4) == 0
                ? Request.post("/v3/kv/deleterange", "{\"key\":\"%s\"}".formatted(key))
                : Request.post(
                        "/v3/kv/put", "{\"key\":\"%s\",\"value\":\"%04d\"}".formatted(key, random.nextInt(10_000)));
    }

    /** Flattens the events, because each server may batch them differently. */
    private static List<String> eventsTo(RawHttp watch, String value) throws IOException {
        List<String> events = new ArrayList<>();
        while (true) {
            String line = JsonAnswers.comparable(watch.readLine());
            assertThat(line).contains("\"events\":[");
            int from = line.indexOf("\"events\":[") + "\"events\":[".length();
            for (String event :
                    line.substring(from, line.length() - "]}}".length()).split("(?<=\\}),(?=\\{)", -1)) {
                events.add(event);
            }
            if (line.contains("\"value\":\"" + value + "\"")) {
                return events;
            }
        }
    }

    @Test
    void webSocketsCarryTheSameFrames() throws Exception {
        assertThat(watchByWebSocket(ours)).isEqualTo(watchByWebSocket(etcd));
    }

    private static List<String> watchByWebSocket(ProcessMember member) throws IOException {
        try (RawHttp socket = new RawHttp(member.endpoint());
                RawHttp writer = new RawHttp(member.endpoint())) {
            RawWebSocket.upgrade(socket, "/v3/watch", "Origin: http://a:8080");
            sendFrame(socket, "{\"create_request\":{\"key\":\"YQ==\"}}");
            String created = readFrame(socket);
            writer.post("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
            String event = readFrame(socket);
            sendFrame(socket, "{\"cancel_request\":{}}");
            return Stream.of(created, event, readFrame(socket))
                    .map(JsonAnswers::comparable)
                    .toList();
        }
    }

    @Test
    void electionObserversReceiveSameLeader() throws Exception {
        assertThat(observe(ours)).isEqualTo(observe(etcd));
    }

    private static List<String> observe(ProcessMember member) throws IOException {
        try (RawHttp observer = new RawHttp(member.endpoint());
                RawHttp candidate = new RawHttp(member.endpoint())) {
            candidate.post("/v3/lease/grant", "{\"ID\":7,\"TTL\":600}");
            candidate.post("/v3/election/campaign", "{\"name\":\"ZQ==\",\"lease\":7,\"value\":\"YQ==\"}");
            observer.send("POST", "/v3/election/observe", Map.of(), "{\"name\":\"ZQ==\"}".getBytes(UTF_8));
            String head = JsonAnswers.comparable(observer.readHead("POST"));
            String elected = JsonAnswers.comparable(observer.readLine());
            candidate.post("/v3/election/campaign", "{\"name\":\"ZQ==\",\"lease\":7,\"value\":\"Yg==\"}");
            return List.of(head, elected, JsonAnswers.comparable(observer.readLine()));
        }
    }

    @Test
    void theSameOriginsAreAllowed() throws Exception {
        byte[] range = "{\"key\":\"YQ==\"}".getBytes(UTF_8);
        for (String origin : List.of("http://a:8080", "http://b:8080", "http://c:8080", "https://a:8080", "*")) {
            gateways.compare(new Request("OPTIONS", "/v3/kv/range", Map.of("Origin", origin), new byte[0]));
        }
        // Unlike etcd, MetaStore refuses a POST from an unlisted origin.
        gateways.compare(new Request("POST", "/v3/kv/range", Map.of("Origin", "http://b:8080"), range));
    }

    @Test
    void tokenInHeaderAuthenticatesUser() throws Exception {
        for (String setUp : List.of(
                "user/add {\"name\":\"root\",\"password\":\"r\"}",
                "role/add {\"name\":\"root\"}",
                "user/grant {\"user\":\"root\",\"role\":\"root\"}",
                "user/add {\"name\":\"u\",\"password\":\"p\"}",
                "role/add {\"name\":\"r\"}",
                "role/grant {\"name\":\"r\",\"perm\":{\"permType\":\"READWRITE\",\"key\":\"YQ==\"}}",
                "user/grant {\"user\":\"u\",\"role\":\"r\"}",
                "enable {}")) {
            String[] parts = setUp.split(" ", 2);
            assertThat(gateways.compare(Request.post("/v3/auth/" + parts[0], parts[1]))
                            .status())
                    .isEqualTo(200);
        }
        gateways.logIn("u", "wrong");
        gateways.logIn("u", "p");
        gateways.logIn("root", "r");
        for (String user : List.of("u", "root")) {
            for (String header : List.of("Authorization", "Grpc-Metadata-Token", "none")) {
                for (String scheme : List.of("", "Bearer ", "x")) {
                    for (Request request : List.of(
                            Request.post("/v3/kv/put", "{\"key\":\"YQ==\"}"),
                            Request.post("/v3/kv/put", "{\"key\":\"Yg==\"}"),
                            Request.post("/v3/kv/range", "{\"key\":\"YQ==\",\"range_end\":\"eg==\"}"),
                            Request.post("/v3/lease/leases", ""),
                            Request.post("/v3/lease/keepalive", "{\"ID\":7}"),
                            Request.post("/v3/maintenance/status", ""),
                            Request.post("/v3/auth/user/list", ""),
                            Request.post("/v3/auth/status", ""))) {
                        gateways.compare(new Request(
                                "POST", request.path(), Map.of(header, scheme + "<" + user + ">"), request.body()));
                    }
                }
            }
        }
    }
}
