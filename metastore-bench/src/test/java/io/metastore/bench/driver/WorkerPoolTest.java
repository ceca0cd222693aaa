package io.metastore.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.FakeEtcd;
import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkerPoolTest {
    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private Phase run(FakeEtcd etcd, Plan plan, Script script) {
        try (LoadTarget target = LoadTarget.of(new ClientEventLoop(), Endpoint.parse(etcd.endpoint()), 1, 0);
                EtcdClient client = target.connect(ClientKind.OWN)) {
            return new WorkerPool(target, client, plan).run("load", Collections.nCopies(plan.workers(), script));
        }
    }

    /** Latency counts from the scheduled start, even if a worker starts the operation late. */
    @Test
    void openLoopSchedulesAtEqualIntervals() throws Exception {
        List<Long> due = new ArrayList<>();
        try (FakeEtcd etcd = new FakeEtcd()) {
            Phase phase = run(etcd, new Plan(1, 50, Duration.ofSeconds(30), 10_000), (number, startNanos) -> {
                due.add(startNanos);
                return Call.of(Request.put(bytes("k" + number), bytes("v")));
            });

            assertThat(phase.failures()).isEmpty();
            assertThat(phase.recorder().operations()).isEqualTo(50);
        }
        for (int i = 1; i < due.size(); i++) {
            assertThat(due.get(i) - due.get(0)).isEqualTo(i * 100_000L);
        }
    }

    @Test
    void durationAndRateDetermineTheOperationCount() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Phase phase = run(
                    etcd,
                    new Plan(3, 0, Duration.ofMillis(200), 500),
                    (number, startNanos) -> Call.of(Request.get(bytes("k"))));

            assertThat(phase.recorder().operations()).isEqualTo(100);
        }
    }

    @Test
    void reportsATimeoutBeforeAllOperationsComplete() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Phase phase = run(
                    etcd,
                    new Plan(1, 100_000_000, Duration.ofMillis(50), 0),
                    (number, startNanos) -> Call.of(Request.get(bytes("k"))));

            assertThat(phase.failures()).containsExactly("not done within 0 s");
        }
    }

    @Test
    @SuppressWarnings("try") // the test closes the server during the load
    void lostConnectionFailsItsWorkers() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Phase phase = run(etcd, new Plan(4, 0, Duration.ofSeconds(30), 0), (number, startNanos) -> {
                if (number == 10) {
                    etcd.close();
                }
                return Call.of(Request.get(bytes("k")));
            });

            assertThat(phase.failures()).containsExactly("4 of 4 workers lost their connection");
            assertThat(phase.recorder().errors().byCode()).containsKey("UNAVAILABLE");
        }
    }

    /** The second call of an operation is made only if the first succeeds. */
    @Test
    void failedCallAbortsItsOperation() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.FAILED_PUTS)) {
            Phase phase = run(
                    etcd,
                    new Plan(2, 5, Duration.ofSeconds(30), 0),
                    (number, startNanos) ->
                            Call.of(Request.put(bytes("k"), bytes("v"))).then(Call.of(Request.get(bytes("k")))));

            assertThat(phase.recorder().operations()).isZero();
            assertThat(phase.recorder().calls()).isZero();
            assertThat(phase.recorder().errors().byCode()).containsEntry("RESOURCE_EXHAUSTED", 10L);
        }
    }

    @Test
    void wrongResponseIsAnError() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            Phase phase = run(
                    etcd,
                    new Plan(1, 3, Duration.ofSeconds(30), 0),
                    (number, startNanos) -> Call.of(Request.get(bytes("k")), ResponseCheck.value(bytes("v"))));

            assertThat(phase.recorder().errors().byText()).containsEntry("WRONG_ANSWER: the key is missing", 3L);
        }
    }
}
