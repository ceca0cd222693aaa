package io.metastore.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.CommandRun;
import io.metastore.bench.FakeEtcd;
import io.metastore.server.MetaStoreServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Runs the workloads through jetcd, and checks that it reports server faults as our own client does. */
@Timeout(60)
class JetcdWorkloadIT {
    private static MetaStoreServer member;
    private static int runs;

    @BeforeAll
    static void start(@TempDir Path dir) throws Exception {
        member = MetaStoreServer.builder().name("jetcd").dataDir(dir).build().start();
    }

    @AfterAll
    static void stop() throws Exception {
        member.close();
    }

    private static CommandRun workload(Object endpoint, String command) {
        List<String> arguments = new ArrayList<>(List.of("workload"));
        arguments.addAll(List.of(command.split(" ")));
        arguments.addAll(List.of("--client=jetcd", "--warmup-seconds=0", "--endpoint=" + endpoint));
        return CommandRun.of(arguments);
    }

    /** Runs the workload with a unique key prefix. */
    private static CommandRun workload(String command) {
        return workload(member.clientEndpoints().get(0), command + " --key-prefix=/run-" + runs++);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "W1 --workers=5 --ops=20",
                "W1 --workers=5 --ops=20 --rate=500 --conns=2",
                "W2 --workers=4 --seconds=0.2",
                "W3 --workers=10 --seconds=0.2",
                "W3 --workers=10 --seconds=0.2 --mode=exact",
                "W4 --watchers=10 --ops=50",
                "W5 --workers=3 --ops=20",
                "W6 --ops=30",
                "single --operation=range --seconds=0.2"
            })
    void workloadSucceeds(String command) {
        CommandRun run = workload(command + " --strict");

        assertThat(run.out()).contains("jetcd client", "errors: 0 {}").doesNotContain("FAILED");
        assertThat(run.err()).contains(" operations in ");
        assertThat(run.exitCode()).isZero();
    }

    @Test
    void operationCountsMatchTheBuiltInClient() {
        assertThat(workload("W1 --workers=2 --ops=3").out())
                .containsPattern("pair +6 ")
                .containsPattern("put +6 ")
                .containsPattern("get +6 ");
        assertThat(workload("W4 --watchers=10 --ops=20 --shared-prefix").out())
                .contains("events_expected: 200\n", "events_delivered: 200\n", "events_lost: 0\n");
    }

    @Test
    void transactionsReportExistingKeys() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd()) {
            assertThat(workload(etcd.endpoint(), "W5 --workers=2 --ops=5").out())
                    .contains("keys_that_existed: 0");
            assertThat(workload(etcd.endpoint(), "W5 --workers=2 --ops=6").out())
                    .contains("keys_that_existed: 10");
        }
    }

    @Test
    void failsAboveTheAllowedErrorRate() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.FAILED_PUTS)) {
            CommandRun run = workload(etcd.endpoint(), "W2 --workers=2 --ops=5");

            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(run.out())
                    .contains("errors: 10 {RESOURCE_EXHAUSTED=10}")
                    .contains("10 x RESOURCE_EXHAUSTED: etcdserver: mvcc: 100 % of space used")
                    .contains("FAILED: 10 errors");
        }
    }

    @Test
    void repeatedEventsFail() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.REPEATED_EVENTS)) {
            CommandRun run = workload(etcd.endpoint(), "W4 --watchers=4 --ops=20");

            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(run.out()).containsPattern("FAILED: \\d+ events were repeated");
        }
    }

    @Test
    void reportsARefusedConnection() throws Exception {
        CommandRun run = workload(CommandRun.deadEndpoint(), "W1");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("UNAVAILABLE", "Connection refused");
    }

    @ParameterizedTest
    @ValueSource(strings = {"single --operation=lease", "W1 --workers=20000"})
    void rejectsOptionsThatJetcdDoesNotSupport(String command) {
        CommandRun run = workload(command);

        assertThat(run.exitCode()).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(run.err()).isNotBlank();
    }
}
