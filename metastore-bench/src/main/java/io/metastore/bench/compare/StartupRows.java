package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.StartProbe;
import io.metastore.bench.scenario.Goal;
import java.util.Map;

/** Measures the time from starting a new member to its ready line and to its first acknowledged put. */
final class StartupRows {
    static final String ID = "startup";
    private static final String READY = "fresh member to ready line, s";

    private StartupRows() {}

    static void run(ServerLauncher launcher, CompareOptions options, Report report) {
        Samples samples = Rounds.ofPrograms(launcher.programs()).measure(options.alternations, (program, sample) -> {
            StartProbe start = StartProbe.fresh(launcher, program);
            sample.put(READY, start.readySeconds());
            sample.put("fresh member to first put, s", start.firstResponseSeconds());
            launcher.stop(start.server());
        });
        report.add(ID, samples, Map.of(READY, Goal.atMost(1.5)));
    }
}
