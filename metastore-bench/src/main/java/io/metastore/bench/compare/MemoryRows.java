package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.Map;

/** The resident memory of a single member with 1,000,000 keys. */
record MemoryRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private static final String LOADED = "resident after puts and gets, MiB";
    private static final String GROWTH = "resident memory above that before the stream, MiB";
    private static final KeySpace KEYS = new KeySpace("bench/key/", 1_000_000);

    /** Measures it after random gets and puts of 256 bytes. */
    void afterLoad(String id) {
        Samples samples = Rounds.ofPrograms(launcher.programs()).measure(1, (program, sample) -> {
            ServerProcess server = launcher.startFresh(program);
            Loads loads = launcher.loads(server, KEYS, 256);
            LoadResult fill = loads.fill(100, 16, Duration.ofMinutes(30)).orThrow();
            sample.put("resident after the fill, MiB", fill.serverMemory().residentMebibytes());
            Window plan = new Window(50, Duration.ZERO, Duration.ofSeconds(10));
            loads.put(plan).orThrow();
            LoadResult get = loads.get(plan).orThrow();
            sample.put(LOADED, get.serverMemory().residentMebibytes());
            sample.put("peak resident, MiB", get.serverMemory().peakMebibytes());
            launcher.stop(server);
        });
        report.add(id, samples, Map.of(LOADED, Goal.atMost(768)));
    }

    /** Measures its growth and the throughput during a 1 GB RangeStream. */
    void duringStream(String id) {
        Samples samples = new Samples();
        for (ServerProgram program : launcher.programs()) {
            ServerProcess server = launcher.startFresh(program);
            Loads loads = launcher.loads(server, KEYS, 1_000);
            loads.fill(100, 16, Duration.ofMinutes(30)).orThrow();
            loads.stream(options.warmup(Timing.LONG)).orThrow();
            for (int i = 0; i < options.alternations; i++) {
                LoadResult stream = loads.stream(Duration.ZERO).orThrow();
                Sample sample = new Sample(i);
                sample.put("MB/s", stream.megabytesPerSecond());
                sample.put(GROWTH, (stream.detail("rss_most_bytes") - stream.detail("rss_before_bytes")) / 1048576);
                samples.add(program.name(), sample.figures());
            }
            launcher.stop(server);
        }
        report.add(id, samples, Map.of(GROWTH, Goal.atMost(64)));
    }
}
