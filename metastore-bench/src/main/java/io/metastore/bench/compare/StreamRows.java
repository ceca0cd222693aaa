package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.Map;

/** Measures the throughput and the server's memory growth during a 1 GB RangeStream. */
final class StreamRows {
    static final String ID = "stream-1g";
    private static final String GROWTH = "resident memory above that before the stream, MiB";
    private static final int KEYS = 1_000_000;
    private static final int VALUE_BYTES = 1_000;

    private StreamRows() {}

    static void run(ServerLauncher launcher, CompareOptions options, Report report) {
        Samples samples = new Samples();
        for (ServerProgram program : launcher.programs()) {
            ServerProcess server = launcher.startFresh(program);
            Loads loads = launcher.loads(server, new KeySpace("bench/key/", KEYS), VALUE_BYTES);
            loads.fill(100, 16, Duration.ofMinutes(30)).orThrow();
            loads.stream(options.warmup(Timing.LONG)).orThrow();
            for (int i = 0; i < options.alternations; i++) {
                LoadResult stream = loads.stream(Duration.ZERO).orThrow();
                Sample sample = new Sample(i);
                sample.put("MB/s", stream.megabytesPerSecond());
                sample.put(GROWTH, (bytes(stream, "rss_most_bytes") - bytes(stream, "rss_before_bytes")) / 1048576);
                samples.add(program.name(), sample.figures());
            }
            launcher.stop(server);
        }
        report.add(ID, samples, Map.of(GROWTH, Goal.atMost(64)));
    }

    private static double bytes(LoadResult result, String key) {
        return result.more().get(key) instanceof Number number ? number.doubleValue() : Double.NaN;
    }
}
