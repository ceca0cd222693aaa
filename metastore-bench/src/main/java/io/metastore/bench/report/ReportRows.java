package io.metastore.bench.report;

import io.metastore.bench.cluster.GcLog;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.load.Pause;
import io.metastore.bench.workload.WorkloadRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Measures the rows: of each row one run on the first server, one on the next, and again. Only who runs is awake. */
final class ReportRows {
    private static final int SETTLE_MILLIS = 200;
    /** Of every other row a timeline is not shown, and would be most of the recording. */
    private static final String WITH_TIMELINE = "w2";

    /** Many clients and one: a JVM compiles what it meets. */
    private static final List<String> WARM_UP = List.of(
            "W3 --mode=ratio --workers=30",
            "W1 --workers=50",
            "single --operation=lease --workers=8",
            "single --operation=txn");

    private final List<ServerUnderTest> servers;
    private final Profile profile;
    private final Predicate<String> chosen;
    private final Path dir;
    private int runs;

    ReportRows(List<ServerUnderTest> servers, Profile profile, Predicate<String> chosen, Path dir) {
        this.servers = List.copyOf(servers);
        this.profile = profile;
        this.chosen = chosen;
        this.dir = dir;
    }

    /** Comes before the rows, and takes as many times as long as members share the machine; leaves all asleep. */
    void warmUp(int members) {
        servers.forEach(ServerUnderTest::freeze);
        for (ServerUnderTest server : servers) {
            for (int i = 0; i < members; i++) {
                awake(server, this::warmUp);
            }
        }
    }

    /**
     * Measures each row, and then those again that scatter most. A row's rounds so come to lie minutes apart, and no one spell of
     * the machine decides it.
     *
     * @param repeatTime for each row; all share the sum, and a row that is begun is ended
     */
    void run(List<ReportScenario> rows, Duration repeatTime, Recording recording) {
        List<ReportScenario> measured = new ArrayList<>();
        for (ReportScenario row : rows) {
            if (chosen.test(row.id())) {
                measure(row, recording);
                measured.add(row);
            } else {
                recording.skip(row.id(), "not chosen for this run");
            }
        }
        long endNanos = System.nanoTime() + repeatTime.toNanos() * measured.size();
        Optional<ReportScenario> next = Repetition.next(measured, recording);
        while (next.isPresent() && System.nanoTime() < endNanos) {
            measure(next.get(), recording);
            next = Repetition.next(measured, recording);
        }
    }

    /** Comes after the rows: a server that ran before goes on, and is not to keep gigabytes of them. */
    void cleanUp() {
        for (ServerUnderTest server : servers) {
            try {
                awake(server, ReportKeys::erase);
            } catch (IllegalStateException e) {
                ServerLauncher.progress("%s keeps keys of the report: %s".formatted(server.name(), e.getMessage()));
            }
        }
    }

    private void warmUp(ServerUnderTest server) {
        for (String kind : WARM_UP) {
            workload(server, "%s --seconds=%s".formatted(kind, profile.warmupSeconds() / WARM_UP.size()), List.of());
        }
        workload(server, "W4 --watchers=100 --shared-prefix --ops=" + profile.share(1_000), List.of());
    }

    private void measure(ReportScenario row, Recording recording) {
        recording.command(row.id(), "workload " + row.arguments());
        for (ServerUnderTest server : servers) {
            attempt(row, server, recording, awake -> {
                ReportKeys.erase(awake);
                Pause.millis(SETTLE_MILLIS);
            });
        }
        if (row.wantsWarmUp()) {
            for (ServerUnderTest server : servers) {
                attempt(row, server, recording, awake -> workload(awake, row.arguments(), List.of()));
            }
        }
        int before = recording.runs(row.id(), Recording.OURS).size();
        for (int round = before; round < before + row.rounds(); round++) {
            for (ServerUnderTest server : inTurn(round)) {
                attempt(
                        row,
                        server,
                        recording,
                        awake -> recording.addRun(row.id(), awake.name(), observed(awake, row)));
            }
        }
        ServerLauncher.progress(recording.line(row.id()));
    }

    /** A failure ends this row on this server, so that no rounds are paired that did not follow each other. */
    private static void attempt(ReportScenario row, ServerUnderTest server, Recording recording, Turn turn) {
        if (recording.failure(row.id(), server.name()).isPresent()) {
            return;
        }
        awake(server, awake -> {
            try {
                turn.take(awake);
            } catch (IllegalStateException e) {
                recording.fail(row.id(), awake.name(), String.valueOf(e.getMessage()));
            }
        });
    }

    /** Who comes first takes turns, so that a machine that gets slower, or faster, does so for both. */
    private List<ServerUnderTest> inTurn(int round) {
        List<ServerUnderTest> turn = new ArrayList<>(servers);
        if (round % 2 == 1) {
            Collections.reverse(turn);
        }
        return turn;
    }

    private Map<String, Object> observed(ServerUnderTest server, ReportScenario row) {
        Optional<GcLog> gcBefore = server.gcLog();
        Map<String, Object> run = workload(server, row.arguments(), List.of("--disk=" + dir, "--disk-flushes=0"));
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

    /** The workload's numbers; on keys that no other run has, if the row does not name its own. */
    private Map<String, Object> workload(ServerUnderTest server, String arguments, List<String> more) {
        List<String> all = new ArrayList<>(List.of(arguments.split(" ", -1)));
        if (!arguments.contains(ReportKeys.OPTION)) {
            all.add(ReportKeys.OPTION + runs++);
        }
        all.addAll(List.of("--limit-seconds=120", "--endpoint=" + server.endpoint(), "--server-pid=" + server.pid()));
        all.addAll(more);
        WorkloadRun run = WorkloadRun.of(all);
        if (run.exitCode() != 0) {
            throw new IllegalStateException("it failed: " + lastLine(run.text()));
        }
        return new LinkedHashMap<>(run.numbers());
    }

    private static String lastLine(String text) {
        List<String> lines = text.lines().filter(line -> !line.isBlank()).toList();
        return lines.isEmpty() ? "no output" : lines.get(lines.size() - 1).trim();
    }

    private interface Turn {
        void take(ServerUnderTest server);
    }

    private static void awake(ServerUnderTest server, Turn turn) {
        server.thaw();
        Pause.millis(SETTLE_MILLIS);
        try {
            turn.take(server);
        } finally {
            server.freeze();
        }
    }
}
