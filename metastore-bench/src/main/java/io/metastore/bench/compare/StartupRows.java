package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Measures the time from starting a new member to its ready line and to its first acknowledged put. */
final class StartupRows implements RowGroup {
    private static final String ID = "startup";

    @Override
    public List<String> ids() {
        return List.of(ID);
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        List<List<Double>> ready = List.of(new ArrayList<>(), new ArrayList<>());
        List<List<Double>> firstPut = List.of(new ArrayList<>(), new ArrayList<>());
        for (int i = 0; i < options.alternations; i++) {
            for (int c = 0; c < 2; c++) {
                ServerProcess server = launcher.startFresh(launcher.programs().get(c));
                launcher.loads(server, new KeySpace("bench/first/", 1), 256)
                        .fill(1, 1, Duration.ofSeconds(30))
                        .orThrow();
                firstPut.get(c).add((System.nanoTime() - server.startNanos()) / 1e9);
                ready.get(c).add(server.untilReady().toNanos() / 1e9);
                launcher.stop(server);
            }
        }
        report.add(new MeasureRow(
                ID,
                "fresh member to ready line, s",
                Spread.of(ready.get(0)),
                Spread.of(ready.get(1)),
                Goal.atMost(1.5)));
        report.add(new MeasureRow(
                ID, "fresh member to first put, s", Spread.of(firstPut.get(0)), Spread.of(firstPut.get(1)), null));
    }
}
