package io.metastore.bench.compare;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.cluster.Pairing;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Dataset;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Downloads a 1 GB snapshot, with and without concurrent puts. */
final class SnapshotRows implements RowGroup {
    private static final String ID = "snapshot-1g";
    private static final int VALUE_BYTES = 1_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    @Override
    public List<String> ids() {
        return List.of(ID);
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        Dataset dataset = Dataset.filled("bench/key/", options.snapshotKeys(VALUE_BYTES), VALUE_BYTES);
        List<Double> etcdAlone = new ArrayList<>();
        List<Double> oursAlone = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        ConcurrentPutsTable table = new ConcurrentPutsTable(ID, report);
        // The snapshot has an event loop of its own, so that puts do not wait for its bytes in the client.
        try (ClientEventLoop reader = new ClientEventLoop();
                Comparison comparison =
                        new Comparison(launcher, options, Pairing.ETCD_AND_OURS.sides(launcher), 1, dataset)) {
            // Warms up only once, because each put makes the store larger.
            comparison.inTurn(0, loads -> ConcurrentPuts.warmUp(loads, options));
            for (int i = 0; i < options.alternations; i++) {
                List<LoadResult> alone = comparison.inTurn(
                        i, loads -> loads.withLoop(reader).snapshot(TIMEOUT).orThrow());
                double etcd = alone.get(0).megabytesPerSecond();
                double ours = alone.get(1).megabytesPerSecond();
                etcdAlone.add(etcd);
                oursAlone.add(ours);
                ratios.add(ours / etcd);
                table.add(comparison.inTurn(
                        i,
                        loads -> ConcurrentPuts.measure(
                                loads, options, () -> loads.withLoop(reader).snapshot(TIMEOUT))));
            }
        }
        report.add(new MeasureRow(ID, "snapshot alone, MB/s", Spread.of(etcdAlone), Spread.of(oursAlone), null));
        report.add(
                new MeasureRow(ID, "its MB/s alone against etcd's", Spread.of(1), Spread.of(ratios), Goal.atLeast(1)));
        table.add("snapshot, MB", beside -> beside.call().responseBytes() / 1e6, null);
        table.add("snapshot beside puts, MB/s", beside -> beside.call().megabytesPerSecond(), null);
        table.addRatio("its MB/s against etcd's", beside -> beside.call().megabytesPerSecond(), Goal.atLeast(1));
        table.addPuts();
    }
}
