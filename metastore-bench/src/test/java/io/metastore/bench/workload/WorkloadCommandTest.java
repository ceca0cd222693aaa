package io.metastore.bench.workload;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.bench.CommandRun;
import io.metastore.bench.client.Requests;
import io.metastore.bench.figures.Figures;
import io.metastore.server.MetaStoreServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(90)
@Tag("long")
class WorkloadCommandTest {
    private static MetaStoreServer member;
    private static KVGrpc.KVBlockingStub kv;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        member = MetaStoreServer.builder().dataDir(directory).build().start();
        kv = KVGrpc.newBlockingStub(member.channel());
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    private static CommandRun workload(String arguments) {
        String endpoint = " --endpoints=" + member.clientEndpoints().getFirst();
        return CommandRun.of(List.of(("workload " + arguments + endpoint).split(" ")));
    }

    private static RangeResponse benchKeys() {
        return kv.range(Requests.directory("/metastore-bench/", 1));
    }

    @ParameterizedTest
    @CsvSource({
        "W1 --workers=3 --ops=10, | operations | 30 |",
        "W2 --workers=2 --rate=100 --seconds=0.2 --value-bytes=3000, | failures | 0 |",
        "W3 --workers=2 --ops=20, | range-operations | 4 |",
        "W4 --watchers=5 --ops=20, | events | 20 |",
        "W4 --watchers=5 --workers=3 --ops=10 --shared-prefix, | events | 150 |",
        "W5 --workers=3 --ops=10, | operations | 30 |",
        "W6 --ops=500 --compact, | compact-operations | 1 |"
    })
    void workloadRunsThroughBothClientsAndLeavesNoKeys(String arguments, String row) {
        for (String client : List.of("grpc", "jetcd")) {
            CommandRun run = workload(arguments + " --client=" + client);

            assertThat(run.out()).as(run.err()).contains(row, "| log-fsyncs-per-op |");
            assertThat(run.exitCode()).isZero();
            assertThat(benchKeys().getCount()).isZero();
        }
    }

    @Test
    void everyRoundCommitsTheSameWrites(@TempDir Path directory) throws Exception {
        long before = benchKeys().getHeader().getRevision();
        Path json = directory.resolve("figures.json");

        assertThat(workload("W5 --workers=2 --ops=25 --rounds=2 --json=" + json).exitCode())
                .isZero();

        // Each round also puts a key to connect, and deletes its prefix.
        assertThat(benchKeys().getHeader().getRevision() - before).isEqualTo(2 * 52);
        assertThat(Figures.read(json).of("server", "W5").get("operations")).containsExactly(50.0, 50.0);
        assertThat(Figures.read(json).conditions())
                .containsKeys("date", "cpu", "java")
                .containsEntry("rounds", "2");
        assertThat(Figures.read(json).conditions().get("server")).contains("etcdserver");
        assertThat(Figures.read(json).conditions().get("W5")).contains("workers=2, operations=25");
    }

    @Test
    void otherKeysAndTheirHistorySurvive() {
        long old = kv.put(Requests.put(copyFromUtf8("/app/setting"), copyFromUtf8("old")))
                .getHeader()
                .getRevision();
        kv.put(Requests.put(copyFromUtf8("/app/setting"), copyFromUtf8("new")));

        assertThat(workload("W1 --workers=2 --ops=5 --key-prefix=/app/").exitCode())
                .isZero();
        CommandRun refused = workload("W6");

        assertThat(refused.err()).contains("needs --compact");
        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(kv.range(Requests.directory("/app/", 0)).getCount()).isEqualTo(1);
        assertThat(kv.range(Requests.directory("/app/", 0).toBuilder()
                                .setRevision(old)
                                .build())
                        .getKvs(0)
                        .getValue())
                .isEqualTo(copyFromUtf8("old"));
    }

    @Test
    void interruptedRunDeletesMoreKeysThanOneRequestTakes() throws Exception {
        FutureTask<CommandRun> run = new FutureTask<>(() -> workload("W2 --workers=100 --seconds=600"));
        Thread thread = Thread.ofPlatform().start(run);
        while (benchKeys().getCount() < 5_500) {
            Thread.sleep(50);
        }

        thread.interrupt();

        assertThat(run.get().err()).contains("interrupted");
        assertThat(run.get().exitCode()).isEqualTo(1);
        assertThat(benchKeys().getCount()).isZero();
    }

    @Test
    void interruptsDuringTheDeletionLeaveNoKey() throws Exception {
        Thread thread = Thread.ofPlatform().start(() -> workload("W2 --workers=10 --seconds=600"));
        while (benchKeys().getCount() < 100) {
            Thread.sleep(50);
        }

        do {
            thread.interrupt();
        } while (!thread.join(Duration.ofMillis(1)));

        assertThat(benchKeys().getCount()).isZero();
    }

    @Test
    void rejectedWritesFailTheCommand() {
        CommandRun run = workload("W2 --workers=1 --ops=2 --value-bytes=1600000");

        assertThat(run.out()).contains("| failures | 2 |", "FAILED: W2, round 1 of 1", "request is too large");
        assertThat(run.exitCode()).isEqualTo(1);
    }

    @Test
    void warmUpKeepsTheOperationLimit() {
        long before = benchKeys().getHeader().getRevision();

        assertThat(workload("W2 --workers=1 --ops=3 --warmup-seconds=2").exitCode())
                .isZero();

        assertThat(benchKeys().getHeader().getRevision() - before).isEqualTo(2 * 5);
    }

    @Test
    void refusedCommandKeepsEarlierFigures(@TempDir Path directory) throws Exception {
        Path json = Files.writeString(directory.resolve("figures.json"), "earlier");

        assertThat(workload("W6 --json=" + json).exitCode()).isEqualTo(2);

        assertThat(json).hasContent("earlier");
    }

    @Test
    void unreachableServerFailsWithTheCauseAndLeavesNoFile(@TempDir Path directory) throws Exception {
        CommandRun run = CommandRun.of(List.of(
                "workload", "W1", "--endpoint=" + CommandRun.deadEndpoint(), "--json=" + directory.resolve("json")));

        assertThat(run.err())
                .hasLineCount(1)
                .contains("Connection refused", "check --endpoint")
                .doesNotContain("io.");
        assertThat(directory).isEmptyDirectory();
        assertThat(run.exitCode()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--workers=0",
                "--seconds=NaN",
                "--rate=-1",
                "--etcd=etcd",
                "--cert=alone.crt",
                "--endpoint=ftp://127.0.0.1:1",
                "--endpoint=127.0.0.1"
            })
    void invalidOptionIsNamed(String option) {
        CommandRun run = workload("W1 " + option);

        assertThat(run.err()).contains(option.substring(0, option.indexOf('=')));
        assertThat(run.exitCode()).isEqualTo(2);
    }
}
