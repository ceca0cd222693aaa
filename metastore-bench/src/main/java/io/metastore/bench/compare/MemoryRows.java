package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Measures resident memory with 1,000,000 keys of 256 bytes, after random gets and puts. */
final class MemoryRows implements RowGroup {
    private static final String ID = "memory-1m";
    private static final int KEYS = 1_000_000;
    private static final int VALUE_BYTES = 256;

    @Override
    public List<String> ids() {
        return List.of(ID);
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        List<Double> filled = new ArrayList<>();
        List<Double> loaded = new ArrayList<>();
        List<Double> peak = new ArrayList<>();
        for (ServerProgram program : launcher.programs()) {
            ServerProcess server = launcher.startFresh(program);
            Loads loads = launcher.loads(server, new KeySpace("bench/key/", KEYS), VALUE_BYTES);
            LoadResult fill = loads.fill(100, 16, Duration.ofMinutes(30)).orThrow();
            filled.add(fill.serverMemory().residentMebibytes());
            Window plan = new Window(50, Duration.ZERO, Duration.ofSeconds(10));
            loads.put(plan).orThrow();
            LoadResult get = loads.get(plan).orThrow();
            loaded.add(get.serverMemory().residentMebibytes());
            peak.add(get.serverMemory().peakMebibytes());
            launcher.stop(server);
        }
        report.add(row("resident after the fill, MiB", filled, null));
        report.add(row("resident after puts and gets, MiB", loaded, Goal.atMost(768)));
        report.add(row("peak resident, MiB", peak, null));
    }

    private static MeasureRow row(String label, List<Double> values, @org.jspecify.annotations.Nullable Goal goal) {
        return new MeasureRow(ID, label, Spread.of(values.get(0)), Spread.of(values.get(1)), goal);
    }
}
