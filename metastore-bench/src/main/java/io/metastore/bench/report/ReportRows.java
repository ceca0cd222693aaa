package io.metastore.bench.report;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.cluster.GcLog;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.driver.Driver;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.ServerUnderTest;
import io.metastore.bench.scenario.Profile;
import io.metastore.bench.scenario.WorkloadScenario;
import io.metastore.bench.workload.WorkloadResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs the report's scenarios in {@link Rounds} and records their results. */
final class ReportRows {
    private static final Duration AFTER_RESUME = Duration.ofMillis(20);
    /** Clusters are not suspended, so the other one needs time to finish its work. */
    private static final Duration BETWEEN_CLUSTERS = Duration.ofMillis(200);

    private static final Duration AFTER_ERASE = Duration.ofMillis(100);

    /** Only this row's timeline is shown. Keeping all timelines would multiply the size of the recording. */
    private static final String WITH_TIMELINE = "w2";

    /** Covers many clients and a single one, because the JIT compiles only the paths that it sees. */
    private static final List<String> WARM_UP = List.of(
            "W3 --mode=ratio --workers=30",
            "W1 --workers=50",
            "single --operation=lease --workers=8",
            "single --operation=txn");

    private final Rounds<ServerUnderTest> rounds;
    private final int members;
    private final Path dir;

    ReportRows(List<ServerUnderTest> servers, int members, Path dir) {
        this.rounds = Rounds.ofRunning(servers, members == 1 ? AFTER_RESUME : BETWEEN_CLUSTERS);
        this.members = members;
        this.dir = dir;
    }

    /**
     * MetaStore's warm-up runs once for each member, because their JIT compilers share the machine. etcd has nothing to
     * compile, and gets a quarter of one warm-up.
     */
    void warmUp(Profile profile) {
        rounds.run(0, server -> {
            boolean jvm = server.name().equals(Recording.OURS);
            double seconds = profile.warmupSeconds() / WARM_UP.size() / (jvm ? 1 : 4);
            workload(server, WorkloadScenario.of("W4 --watchers=100 --shared-prefix --ops=" + profile.share(1_000)));
            for (int i = 0; i < (jvm ? members : 1); i++) {
                WARM_UP.forEach(kind -> workload(server, WorkloadScenario.of(kind + " --seconds=" + seconds)));
            }
        });
    }

    /**
     * Measures every row and then repeats those with the highest variance. A row's rounds thus lie minutes apart, so that
     * one slow period of the machine does not decide it.
     *
     * @param repeatTime each row's contribution to a shared time budget; a repetition that has started always completes
     */
    void run(List<WorkloadScenario> rows, Duration repeatTime, Recording recording, Consumer<String> afterRow) {
        for (WorkloadScenario row : rows) {
            measure(row, recording);
            afterRow.accept(row.id());
        }
        long endNanos = System.nanoTime() + repeatTime.toNanos() * rows.size();
        Optional<WorkloadScenario> next = Repetition.next(rows, recording);
        while (next.isPresent() && System.nanoTime() < endNanos) {
            measure(next.get(), recording);
            afterRow.accept(next.get().id());
            next = Repetition.next(rows, recording);
        }
    }

    /** Deletes the report's keys, so that a server that was already running does not keep gigabytes of them. */
    void cleanUp() {
        rounds.run(0, server -> {
            try {
                erase(server);
            } catch (IllegalStateException e) {
                ServerLauncher.progress(
                        "could not delete the report's keys on " + server.name() + ": " + e.getMessage());
            }
        });
    }

    private void measure(WorkloadScenario row, Recording recording) {
        recording.command(row.id(), "workload " + row.arguments());
        rounds.run(0, server -> recording.attempt(row.id(), server.name(), dir, () -> prepare(server, row)));
        rounds.measure(recording.samples(row.id()), row.rounds(), (server, sample) -> {
            recording.attempt(row.id(), server.name(), dir, () -> sample.putAll(measureRound(server, row)));
        });
    }

    private static void prepare(ServerUnderTest server, WorkloadScenario row) {
        erase(server);
        if (row.wantsWarmUp()) {
            workload(server, row);
        } else {
            Pause.millis(AFTER_ERASE.toMillis());
        }
    }

    private Map<String, Object> measureRound(ServerUnderTest server, WorkloadScenario row) {
        Optional<GcLog> gcBefore = server.gcLog();
        Map<String, Object> run =
                workload(server, row, "--disk=" + dir, "--disk-flushes=0").toMap();
        Optional<GcLog> gcAfter = server.gcLog();
        if (gcBefore.isPresent() && gcAfter.isPresent()) {
            GcLog pauses = gcAfter.get().since(gcBefore.get());
            run.put("gc_pauses", pauses.pauses());
            run.put("gc_pause_ms", pauses.totalMillis());
        }
        run.remove("published");
        run.remove("errors_by_code");
        if (!row.id().equals(WITH_TIMELINE)) {
            run.remove("timeline");
        }
        return run;
    }

    private static void erase(ServerUnderTest server) {
        try (LoadTarget target = LoadTarget.of(new ClientEventLoop(), server.endpoint(), 1, server.pid())) {
            WorkloadScenario.erase(new Driver(target));
        }
    }

    private static WorkloadResult workload(ServerUnderTest server, WorkloadScenario row, String... extraArguments) {
        return row.run(server.endpoint(), server.pid(), extraArguments).orThrow();
    }
}
