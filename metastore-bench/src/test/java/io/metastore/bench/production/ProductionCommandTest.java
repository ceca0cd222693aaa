package io.metastore.bench.production;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.CommandRun;
import io.metastore.bench.measure.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replaces the Go driver with a script. {@code .ci/production} runs the real one. */
@Timeout(60)
@Tag("long")
class ProductionCommandTest {
    @TempDir
    private Path dir;

    private Path script(String name, String body) throws IOException {
        Path file = Files.writeString(dir.resolve(name), "#!/bin/sh\n" + body);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    /** The driver appends its arguments to {@code driver.calls}, and sets {@code n} to the number of the call. */
    private CommandRun run(String driver, String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "production",
                "--driver=" + script("driver", "echo \"$@\" >>\"$0.calls\"; n=$(grep -c . \"$0.calls\")\n" + driver),
                "--etcd=" + script("etcd", ""),
                "--metastore=" + script("metastore", ""),
                "--work-dir=" + dir));
        arguments.addAll(List.of(options));
        return CommandRun.of(arguments);
    }

    @Test
    void alternatesServersAndComparesMedians() throws IOException {
        CommandRun run = run("echo update-p50-ms $n; echo idle-millicores NaN; echo restart-update-errors 0");

        assertThat(run.exitCode()).isZero();
        assertThat(run.err()).contains("round 2 metastore update-p50-ms 3.0", "round 2 etcd update-p50-ms 4.0");
        assertThat(run.out())
                .contains("| Update p50, ms | 4.00 (1.00..5.00) | 3.00 (2.00..6.00) | 0.75 |")
                .contains("| CPU per member, idle, millicores | not measured | not measured | - |")
                .contains("| Failed updates in a rolling restart | 0 | 0 | - |")
                .doesNotContain("Read p99");
    }

    @Test
    void failedRoundFailsTheCommandAndKeepsOtherFigures() throws IOException {
        CommandRun run = run("[ $n = 1 ] && { echo 'load: no leader' >&2; exit 1; }; echo load-ms 700", "--rounds=1");

        assertThat(run.exitCode()).isOne();
        assertThat(run.out()).contains("round 1 etcd FAILED: load: no leader", "| not measured | 700 | - |");
    }

    @Test
    void recordsEveryRoundAndEveryFailure() throws IOException {
        Path json = dir.resolve("run.json");

        run("[ $n = 4 ] && { echo 'no leader' >&2; exit 1; }; echo load-ms $n", "--rounds=2", "--json=" + json);

        ProductionRecord recorded = ProductionRecord.read(json);
        assertThat(recorded.samples().spread("metastore", "load-ms")).isEqualTo(Spread.of(2, 3));
        assertThat(recorded.samples().spread("etcd", "load-ms")).isEqualTo(Spread.of(1));
        assertThat(recorded.failures()).containsExactly("round 2 etcd FAILED: no leader");
        assertThat(recorded.conditions()).anyMatch(condition -> condition.startsWith("load: 5000 objects"));
    }

    @Test
    void rejectsARecordInAMissingDirectoryBeforeMeasuring() throws IOException {
        CommandRun run = run("", "--json=" + dir.resolve("missing/run.json"));

        assertThat(run.err()).contains("--json must name a file in an existing directory");
        assertThat(dir.resolve("driver.calls")).doesNotExist();
    }

    @Test
    void runsSelectedPhasesInOrderAfterLoadingTheirData() throws IOException {
        run("", "--rounds=1", "--phases=failover,list", "--metastore-arg=--storage-engine=memory");

        List<String> calls = Files.readAllLines(dir.resolve("driver.calls"));
        assertThat(calls).hasSize(2).allMatch(call -> call.contains(" --phases=load,list,failover --divisor=1 "));
        assertThat(calls.get(0)).endsWith("/etcd");
        assertThat(calls.get(1)).endsWith("/metastore --storage-engine=memory");
    }

    @ParameterizedTest
    @CsvSource({"40, 120", "300, 300"})
    void warmFiguresFollowAtLeastTwoMinutesOfTheSteadyLoad(int seconds, int age) throws IOException {
        CommandRun run = run(
                "for f in first-calls-per-s update-p50-ms age-millicores warm-update-p50-ms; do echo $f $n; done",
                "--rounds=1",
                "--phases=warm,first-calls,pause",
                "--seconds=" + seconds);

        assertThat(Files.readAllLines(dir.resolve("driver.calls")))
                .hasSize(2)
                .allMatch(call -> call.contains(" --phases=pause,first-calls,load,steady,age,warm "))
                .allMatch(call -> call.contains(" --age=" + age + " "));
        assertThat(run.out())
                .containsSubsequence(
                        "warm-up: the first " + age + " s of the steady load",
                        "| Update p50, ms | 1.00 | 2.00 | 2.00 |",
                        "| Calls in the first second of load (higher is better) | 1.00 | 2.00 | 2.00 |",
                        "| CPU per member during the warm-up, millicores | 1.00 | 2.00 | 2.00 |",
                        "| Update p50, warm, ms | 1.00 | 2.00 | 2.00 |");
    }

    @ParameterizedTest
    @CsvSource({"crowded, 'load,crowded'", "'crowded,age', 'load,steady,age,crowded'"})
    void crowdedPhaseRunsOnANewClusterOrAfterAge(String selected, String expected) throws IOException {
        CommandRun run = run("echo crowded-max-ms $n; echo crowded-elections 0", "--rounds=1", "--phases=" + selected);

        assertThat(Files.readAllLines(dir.resolve("driver.calls")))
                .hasSize(2)
                .allMatch(call -> call.contains(" --phases=" + expected + " "));
        assertThat(run.out())
                .contains("| Slowest call, crowded, ms | 1.00 | 2.00 | 2.00 |", "| Elections, crowded | 0 | 0 | - |");
    }

    @Test
    void slowDiskPhaseReportsEachMemberBesideItsFailedCalls() throws IOException {
        CommandRun run = run(
                "echo slow-disk-follower-update-p50-ms $n; echo slow-disk-leader-errors 0",
                "--rounds=1",
                "--phases=slow-disk");

        assertThat(Files.readAllLines(dir.resolve("driver.calls")))
                .hasSize(2)
                .allMatch(call -> call.contains(" --phases=load,slow-disk "));
        assertThat(run.out())
                .contains("| Through the follower: update p50, ms | 1.00 | 2.00 | 2.00 |")
                .contains("| Through the leader: failed calls | 0 | 0 | - |");
    }

    @Test
    void comparesHeavyPhasesWithABaselineAtTheGivenSize() throws IOException {
        CommandRun run = run(
                "echo scans-read-p99-ms $n",
                "--rounds=1",
                "--phases=heavy",
                "--baseline=" + script("old", ""),
                "--objects=7",
                "--size=8",
                "--rate=9",
                "--seconds=10");

        assertThat(Files.readAllLines(dir.resolve("driver.calls")))
                .hasSize(3)
                .allMatch(call -> call.contains(" --phases=load,snapshot,scans,"))
                .allMatch(call -> call.contains(" --objects=7 --size=8 --rate=9 --seconds=10 "));
        assertThat(run.out()).contains("| scans: read p99, ms | 1.00 | 2.00 | 2.00 | 3.00 | 0.67 |");
    }

    @Test
    void largePhasesFillTheStoreInsteadOfLoadingIt() throws IOException {
        CommandRun run = run("echo fill-write-amplification $n", "--rounds=1", "--phases=churn,reboot,steady");

        assertThat(Files.readAllLines(dir.resolve("driver.calls")))
                .hasSize(2)
                .allMatch(call -> call.contains(" --phases=fill,steady,reboot,churn "));
        assertThat(run.out()).contains("| fill: bytes written per byte of data | 1.00 | 2.00 | 2.00 |");
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "3, 1"})
    void capacityFailsIfARequestFailed(int failures, int exitCode) throws IOException {
        CommandRun run = CommandRun.of(List.of(
                "capacity",
                "--driver=" + script("driver", "echo reboot-ms 1500; echo failed-requests " + failures),
                "--metastore=" + script("metastore", ""),
                "--work-dir=" + dir));

        assertThat(run.exitCode()).isEqualTo(exitCode);
        assertThat(run.out()).contains("| reboot | 1,500 |", "failed requests: " + failures, "page cache: not limited");
    }

    @Test
    void capacityStatesHowThePageCacheWasLimited() throws IOException {
        String driver = "echo \"$@\" >\"$0.calls\"; echo evictions-per-second 4.5; echo failed-requests 0";
        CommandRun run = CommandRun.of(List.of(
                "capacity",
                "--evict",
                "--driver=" + script("driver", driver),
                "--metastore=" + script("metastore", ""),
                "--work-dir=" + dir));

        assertThat(Files.readString(dir.resolve("driver.calls"))).contains(" --evict=true ");
        assertThat(run.out())
                .contains("page cache: the members' files were evicted 4.5")
                .doesNotContain("not limited");
    }

    @ParameterizedTest
    @CsvSource({
        "cutover, pause-ms, '| Write pause, ms | 1,500 |', | Failed writes | not measured |",
        "standby, window-3-writes-per-s, '| 36.0 | 1,500 | not measured |', 1 of etcd",
        "standby-impact, seed-ms, '| seed | 1,500 | not measured |', with a backlog of 150000"
    })
    void migrationCommandsPrintTheirTables(String command, String figure, String row, String other) throws IOException {
        CommandRun run = runCommand(command, "echo " + figure + " 1500");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).contains(row, other);
    }

    private CommandRun runCommand(String command, String driver) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                command,
                "--driver=" + script("driver", driver),
                "--metastore=" + script("metastore", ""),
                "--work-dir=" + dir));
        if (!command.equals("capacity")) {
            arguments.add("--etcd=" + script("etcd", ""));
        }
        if (command.equals("cutover")) {
            arguments.add("--kube-apiserver=" + script("kube-apiserver", ""));
        }
        return CommandRun.of(arguments);
    }

    /** The driver has no defaults, and panics if it reads an option that its command did not pass. */
    @ParameterizedTest
    @CsvSource({
        "production, main phases",
        "capacity, main capacity",
        "cutover, main pair cutover",
        "standby, main pair lag",
        "standby-impact, main pair impact"
    })
    void passesEveryOptionThatTheDriverReads(String command, String sources) throws IOException {
        CommandRun run = runCommand(command, "echo \"$@\" >\"$0.calls\"; echo failed-requests 0");

        assertThat(run.exitCode()).isZero();
        for (String source : sources.split(" ", -1)) {
            String[] options = Pattern.compile("\\bo\\.\\w+\\(\"([a-z-]+)\"\\)")
                    .matcher(Files.readString(Path.of("src/main/go", source + ".go")))
                    .results()
                    .map(option -> " --" + option.group(1) + "=")
                    .toArray(String[]::new);
            assertThat(options).isNotEmpty();
            assertThat(Files.readString(dir.resolve("driver.calls")))
                    .startsWith(command + " ")
                    .contains(options);
        }
    }

    @Test
    void runsLeaderChangesAloneOnTheGivenCluster() throws IOException {
        CommandRun run = run(
                "echo leader-kill-slowest-ms $n; echo leader-stop-balanced-errors 0",
                "--rounds=1",
                "--phases=elections",
                "--members=5",
                "--leader-changes=30");

        assertThat(Files.readAllLines(dir.resolve("driver.calls")))
                .hasSize(2)
                .allMatch(call -> call.contains(" --phases=leader-kill,leader-freeze,leader-stop,move-leader "))
                .allMatch(call -> call.contains(" --members=5 --leader-changes=30 "));
        assertThat(run.out())
                .contains("| leader-kill: slowest call of the median change, ms | 1.00 | 2.00 | 2.00 |")
                .contains("| leader-stop, clients of all members: failed calls | 0 | 0 | - |");
    }

    @ParameterizedTest
    @CsvSource({
        "--rounds=0, at least 1",
        "--rate=0, --rate must be 1 to",
        "--members=2, --members must be 3 to 9",
        "--leader-changes=0, --leader-changes must be 1 to",
        "--port=65535, 1 to 65530",
        "--phases=cold, not [cold]",
        "--no-etcd, cannot be combined"
    })
    void rejectsInvalidOptions(String option, String message) throws IOException {
        CommandRun run = run("", option);

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains(message);
    }
}
