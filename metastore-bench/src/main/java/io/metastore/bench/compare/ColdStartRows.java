package io.metastore.bench.compare;

import io.metastore.bench.cluster.Cluster;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** The throughput of a new cluster's first puts, without any server warm-up. */
final class ColdStartRows implements RowGroup {
    private record Case(String id, int members, int puts, int inFlight, double minRatio) {}

    private static final List<Case> CASES = List.of(
            new Case("cold/one-sequential", 1, 4_000, 1, 0.8),
            new Case("cold/three-sequential", 3, 2_000, 1, 0.7),
            new Case("cold/three-concurrent", 3, 50_000, 500, 1.2));
    private static final Case CLIENT_WARM_UP = new Case("warm-up", 1, 50_000, 100, 0);
    private static final int VALUE_BYTES = 256;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @Override
    public List<String> ids() {
        return CASES.stream().map(Case::id).toList();
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        var unused = throughput(launcher, options, 0, CLIENT_WARM_UP);
        CASES.stream().filter(row -> chosen.contains(row.id())).forEach(row -> measure(launcher, options, row, report));
    }

    private static void measure(ServerLauncher launcher, CompareOptions options, Case row, Report report) {
        double[][] rates = new double[2][options.starts];
        double[] ratios = new double[options.starts];
        for (int start = 0; start < options.starts; start++) {
            for (int turn = 0; turn < 2; turn++) {
                int side = (start + turn) % 2;
                rates[side][start] = throughput(launcher, options, side, row);
            }
            ratios[start] = rates[1][start] / rates[0][start];
        }
        String label = "first " + options.scaled(row.puts()) + " puts, per second";
        report.add(new MeasureRow(row.id(), label, Spread.of(rates[0]), Spread.of(rates[1]), null));
        report.add(new MeasureRow(row.id(), "ratio", Spread.of(1), Spread.of(ratios), Goal.atLeast(row.minRatio())));
    }

    private static double throughput(ServerLauncher launcher, CompareOptions options, int side, Case row) {
        Cluster cluster = launcher.startCluster(launcher.programs().get(side), row.members());
        KeySpace keys = new KeySpace("bench/key/", options.scaled(row.puts()));
        LoadResult puts = launcher.loads(cluster, List.of(launcher.leaderOf(cluster)), keys, VALUE_BYTES)
                .fill(1, row.inFlight(), TIMEOUT)
                .orThrow();
        cluster.members().forEach(launcher::kill); // a graceful stop would wait for leadership transfers
        launcher.stopAll();
        return puts.perSecond();
    }
}
