package io.metastore.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.metastore.bench.FakeEtcd;
import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.client.http2.Access;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.cluster.ServerCertificate;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Window;
import io.metastore.bench.measure.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests loads with auth, TLS and the JSON gateway, and long-running calls. */
@Timeout(60)
@Tag("long")
class LoadsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int VALUE_BYTES = 100;
    private static final Window SHORT = new Window(4, Duration.ZERO, Duration.ofMillis(100));

    private final ClientEventLoop client = new ClientEventLoop();

    @AfterEach
    void close() {
        client.close();
    }

    private Loads loads(String endpoint, Access access) {
        return new Loads(
                LoadTarget.of(client, Endpoint.parse(endpoint), 2, 0).with(access),
                new KeySpace("bench/key/", 50),
                VALUE_BYTES);
    }

    @Test
    void authenticatesAUserRestrictedToTheKeyPrefix() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Loads anonymous = loads(etcd.endpoint(), Access.PLAIN);
            AuthTokens tokens = anonymous
                    .driver()
                    .admin(TIMEOUT)
                    .enableAuth(anonymous.keys().all().key());

            assertThat(tokens).isEqualTo(new AuthTokens("token.bench", "token.root"));
            assertThat(etcd.auth().granted())
                    .containsExactly(
                            "role root",
                            "user root",
                            "root is root",
                            "role bench",
                            "bench may READWRITE bench/key/ to bench/key0",
                            "user bench",
                            "bench is bench",
                            "on");
            assertThat(anonymous.put(SHORT).errorTexts())
                    .containsKey("PERMISSION_DENIED: etcdserver: permission denied");
            assertThat(anonymous.withToken(tokens.user()).put(SHORT).errors()).isZero();
            assertThat(anonymous.withToken(tokens.user()).compact(TIMEOUT).errors())
                    .isPositive();
            assertThat(anonymous.withToken(tokens.root()).compact(TIMEOUT).errors())
                    .isZero();
        }
    }

    @Test
    void loadsRunOverTls(@TempDir Path dir) throws Exception {
        ServerCertificate certificate = ServerCertificate.make(dir);
        try (FakeEtcd etcd = new FakeEtcd(
                certificate.certificate().toFile(), certificate.key().toFile())) {
            Loads loads = loads(etcd.endpoint(), Access.trusting(certificate.certificate()));

            assertThat(loads.fill(10, 4, TIMEOUT).operations()).isEqualTo(50);
            LoadResult gets = loads.get(SHORT);
            assertThat(gets.errors()).isZero();
            assertThat(gets.operations()).isPositive();
        }
    }

    @Test
    void measuresASnapshotAndRejectsAShortOne() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Loads loads = loads(etcd.endpoint(), Access.PLAIN);

            new Loads(loads.driver().target(), new KeySpace("bench/key/", 1), VALUE_BYTES)
                    .fill(1, 1, TIMEOUT)
                    .orThrow();
            assertThat(loads.snapshot(TIMEOUT).errorTexts().keySet())
                    .singleElement()
                    .asString()
                    .contains("5000 expected");
            loads.fill(10, 4, TIMEOUT);
            LoadResult whole = loads.snapshot(TIMEOUT);
            assertThat(whole.errors()).isZero();
            assertThat(whole.responseBytes()).isBetween(5_000L, 5_500L);
            assertThat(loads.defragment(TIMEOUT).operations()).isEqualTo(1);
        }
    }

    @Test
    void countsTheLeasesThatTheServerLists() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Loads loads = loads(etcd.endpoint(), Access.PLAIN);
            assertThat(loads.driver().admin(TIMEOUT).leaseCount()).isZero();

            loads.leases().grant(600, 3, TIMEOUT);
            assertThat(loads.driver().admin(TIMEOUT).leaseCount()).isEqualTo(3);
        }
    }

    @Test
    void leasesThatExpireTogetherGetTheRemainingTime() {
        assertThat(LeaseLoads.ttlSeconds(600_500_000_000L)).isEqualTo(601);
        assertThat(LeaseLoads.ttlSeconds(-5_000_000_000L)).isOne();
    }

    @Test
    void aFailedModCompareSuppliesTheRevisionForTheNext() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Loads loads =
                    new Loads(LoadTarget.of(client, Endpoint.parse(etcd.endpoint()), 1, 0), new KeySpace("k", 1), 1);
            loads.fill(1, 1, TIMEOUT).orThrow();
            long before = etcd.revision();
            LoadResult txns = loads.txn(Loads.CompareTarget.MOD, new Window(1, Duration.ZERO, Duration.ofMillis(200)))
                    .orThrow();
            assertThat(etcd.revision() - before).isEqualTo(txns.operations() - 1);
        }
    }

    @Test
    void addsAMemberAndRemovesIt() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Loads loads = loads(etcd.endpoint(), Access.PLAIN);
            assertThat(loads.driver().admin(TIMEOUT).isLeader()).isTrue();

            long id = loads.driver().admin(TIMEOUT).addMember("http://127.0.0.1:1");
            assertThat(etcd.members()).containsExactly(Map.entry(id, "http://127.0.0.1:1"));

            loads.driver().admin(TIMEOUT).removeMember(id);
            assertThat(etcd.members()).isEmpty();
        }
    }

    @Test
    void backgroundPutsReportTheirLongestStall() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            long end = System.nanoTime() + Duration.ofMillis(100).toNanos();
            LoadResult puts = loads(etcd.endpoint(), Access.PLAIN)
                    .putWhile(() -> System.nanoTime() < end, Duration.ofMillis(5), 4);

            assertThat(puts.operations()).isPositive();
            assertThat(puts.more().get(LoadResult.LONGEST_STALL))
                    .isInstanceOfSatisfying(
                            Double.class, millis -> assertThat(millis).isPositive());
        }
    }

    @Test
    void gatewayPutsUseBase64AndCountRejectionsAsErrors() throws IOException {
        Map<String, Integer> seen = new ConcurrentHashMap<>();
        AtomicBoolean refuses = new AtomicBoolean();
        AtomicInteger requests = new AtomicInteger();
        ExecutorService threads = Executors.newCachedThreadPool();
        HttpServer gateway = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        gateway.setExecutor(threads);
        gateway.createContext("/v3/kv/put", exchange -> {
            Map<String, Object> request =
                    Json.readObject(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            byte[] key = Base64.getDecoder().decode(String.valueOf(request.get("key")));
            byte[] value = Base64.getDecoder().decode(String.valueOf(request.get("value")));
            seen.merge(new String(key, StandardCharsets.UTF_8).substring(0, 10) + value.length, 1, Integer::sum);
            byte[] reply = "{\"header\":{}}".getBytes(StandardCharsets.UTF_8);
            // A length of 0 selects chunked encoding.
            exchange.sendResponseHeaders(
                    refuses.get() ? 503 : 200, requests.getAndIncrement() % 2 == 0 ? 0 : reply.length);
            exchange.getResponseBody().write(reply);
            exchange.close();
        });
        gateway.start();
        try {
            String endpoint = "127.0.0.1:" + gateway.getAddress().getPort();
            LoadResult puts = loads(endpoint, Access.PLAIN).gatewayPut(SHORT);

            assertThat(puts.errorTexts()).isEmpty();
            assertThat(puts.operations()).isPositive();
            assertThat(seen).containsOnlyKeys("bench/key/" + VALUE_BYTES);

            refuses.set(true);
            assertThat(loads(endpoint, Access.PLAIN)
                            .gatewayPut(SHORT)
                            .errorTexts()
                            .keySet())
                    .anySatisfy(text -> assertThat(text).isEqualTo("GATEWAY: HTTP status 503: {\"header\":{}}"));
        } finally {
            gateway.stop(0);
            threads.shutdownNow();
        }
    }
}
