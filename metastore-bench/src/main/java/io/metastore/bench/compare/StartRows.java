package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.StartProbe;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The first seconds of a new server, without any warm-up. */
record StartRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private record Case(String id, int members, int puts, int inFlight, double minRatio) {}

    private static final List<Case> CASES = List.of(
            new Case("cold/one-sequential", 1, 4_000, 1, 0.8),
            new Case("cold/three-sequential", 3, 2_000, 1, 0.7),
            new Case("cold/three-concurrent", 3, 50_000, 500, 1.2));
    private static final Case CLIENT_WARM_UP = new Case("warm-up", 1, 50_000, 100, 0);
    private static final int VALUE_BYTES = 256;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String READY = "fresh member to ready line, s";

    static final RowGroup FIRST_PUTS = new RowGroup(
            CASES.stream().map(Case::id).toList(),
            (launcher, options, chosen, report) -> new StartRows(launcher, options, report).firstPuts(chosen));

    /** Measures the time to the ready line and to the first acknowledged put. */
    void startup(String id) {
        Samples samples = Rounds.ofPrograms(launcher.programs()).measure(options.alternations, (program, sample) -> {
            StartProbe start = StartProbe.fresh(launcher, program);
            sample.put(READY, start.readySeconds());
            sample.put("fresh member to first put, s", start.firstResponseSeconds());
            launcher.stop(start.server());
        });
        report.add(id, samples, Map.of(READY, Goal.atMost(1.5)));
    }

    private void firstPuts(Set<String> chosen) {
        var unused = throughput(launcher.programs().get(0), CLIENT_WARM_UP);
        CASES.stream().filter(row -> chosen.contains(row.id())).forEach(this::measure);
    }

    private void measure(Case row) {
        String label = "first " + options.scaled(row.puts()) + " puts, per second";
        Samples samples = Rounds.ofPrograms(launcher.programs()).measure(options.starts, (program, sample) -> {
            sample.put(label, throughput(program, row));
        });
        report.add(row.id(), samples, Map.of("ratio", Goal.atLeast(row.minRatio())), Map.of(label, "ratio"));
    }

    private double throughput(ServerProgram program, Case row) {

        KeySpace keys = new KeySpace("bench/key/", options.scaled(row.puts()));
        LoadResult puts = launcher.leaderLoads(launcher.startCluster(program, row.members()), keys, VALUE_BYTES)
                .fill(1, row.inFlight(), TIMEOUT)
                .orThrow();
        launcher.killAll();
        return puts.perSecond();
    }
}
