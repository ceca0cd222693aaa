package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.StartProbe;
import io.metastore.bench.scenario.Goal;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Measures the time from starting a new member to its ready line and to its first acknowledged put. */
final class StartupRows implements RowGroup {
    private static final String ID = "startup";
    private static final String READY = "fresh member to ready line, s";

    @Override
    public List<String> ids() {
        return List.of(ID);
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        Samples samples = Rounds.ofPrograms(launcher.programs()).measure(options.alternations, (program, sample) -> {
            StartProbe start = StartProbe.fresh(launcher, program);
            sample.put(READY, start.readySeconds());
            sample.put("fresh member to first put, s", start.firstResponseSeconds());
            launcher.stop(start.server());
        });
        report.add(ID, samples, Map.of(READY, Goal.atMost(1.5)));
    }
}
