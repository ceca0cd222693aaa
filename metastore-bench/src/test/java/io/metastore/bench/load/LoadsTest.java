package io.metastore.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.metastore.bench.FakeEtcd;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Window;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs every load briefly against a fake server, and checks that injected faults are reported. */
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

    private Loads loads(FakeEtcd etcd) {
        return new Loads(
                LoadTarget.of(client, Endpoint.parse(etcd.endpoint()), 2, 0),
                new KeySpace("bench/key/", 234),
                VALUE_BYTES);
    }

    @Test
    void everyLoadWorksAgainstGrpcJava() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Loads loads = loads(etcd);
            Loads large = new Loads(loads.target(), new KeySpace("large/", 10), 200_000);

            List<LoadResult> results = List.of(
                    loads.fill(1, 4, TIMEOUT),
                    loads.put(SHORT),
                    large.put(SHORT),
                    loads.get(SHORT),
                    loads.count(50, SHORT),
                    new WatchLoad(40, 20, 8, VALUE_BYTES).run(loads, SHORT),
                    loads.leases().grantAndRevoke(600, SHORT),
                    loads.leases().keepAlive(600, 20, SHORT));

            assertThat(results).allSatisfy(result -> {
                assertThat(result.errorTexts()).as(result.name()).isEmpty();
                assertThat(result.operations()).as(result.name()).isPositive();
            });
        }
    }

    @Test
    void fillPutsEveryKeyOnce() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            assertThat(loads(etcd).fill(100, 4, TIMEOUT).operations()).isEqualTo(234);
            assertThat(etcd.keys()).isEqualTo(234);
            assertThat(etcd.revision()).isEqualTo(1 + 3);
        }
    }

    @Test
    void aFailedPutIsAnErrorAndNoOperation() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.FAILED_PUTS)) {
            LoadResult puts = loads(etcd).put(SHORT);

            assertThat(puts.operations()).isZero();
            assertThat(puts.errorTexts()).containsOnlyKeys("RESOURCE_EXHAUSTED: etcdserver: mvcc: 100 % of space used");
        }
    }

    @Test
    void getOfAMissingKeyIsAnError() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            assertThatIllegalStateException()
                    .isThrownBy(loads(etcd).get(SHORT)::orThrow)
                    .withMessageContaining("at least 120 expected");
        }
    }

    @Test
    void wrongCountIsAnError() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.WRONG_COUNTS)) {
            loads(etcd).fill(100, 4, TIMEOUT).orThrow();

            assertThat(loads(etcd).count(50, SHORT).errorTexts())
                    .containsOnlyKeys("WRONG_ANSWER: counted 235 keys, not 234");
        }
    }

    @Test
    void repeatedEventsAreErrors() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.REPEATED_EVENTS)) {
            assertThat(new WatchLoad(2, 1, 2, VALUE_BYTES)
                            .run(loads(etcd), SHORT)
                            .errors())
                    .isPositive();
        }
    }
}
