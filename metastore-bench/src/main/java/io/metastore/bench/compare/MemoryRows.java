package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.Map;

/** Measures resident memory with 1,000,000 keys of 256 bytes, after random gets and puts. */
final class MemoryRows {
    static final String ID = "memory-1m";
    private static final String LOADED = "resident after puts and gets, MiB";
    private static final int KEYS = 1_000_000;
    private static final int VALUE_BYTES = 256;

    private MemoryRows() {}

    static void run(ServerLauncher launcher, CompareOptions options, Report report) {
        Samples samples = Rounds.ofPrograms(launcher.programs()).measure(1, (program, sample) -> {
            ServerProcess server = launcher.startFresh(program);
            Loads loads = launcher.loads(server, new KeySpace("bench/key/", KEYS), VALUE_BYTES);
            LoadResult fill = loads.fill(100, 16, Duration.ofMinutes(30)).orThrow();
            sample.put("resident after the fill, MiB", fill.serverMemory().residentMebibytes());
            Window plan = new Window(50, Duration.ZERO, Duration.ofSeconds(10));
            loads.put(plan).orThrow();
            LoadResult get = loads.get(plan).orThrow();
            sample.put(LOADED, get.serverMemory().residentMebibytes());
            sample.put("peak resident, MiB", get.serverMemory().peakMebibytes());
            launcher.stop(server);
        });
        report.add(ID, samples, Map.of(LOADED, Goal.atMost(768)));
    }
}
