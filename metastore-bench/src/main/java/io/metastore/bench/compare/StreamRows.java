package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Measures the throughput and the server's memory growth during a 1 GB RangeStream. */
final class StreamRows implements RowGroup {
    private static final String ID = "stream-1g";
    private static final int KEYS = 1_000_000;
    private static final int VALUE_BYTES = 1_000;

    @Override
    public List<String> ids() {
        return List.of(ID);
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        List<List<Double>> rates = List.of(new ArrayList<>(), new ArrayList<>());
        List<List<Double>> growth = List.of(new ArrayList<>(), new ArrayList<>());
        for (int c = 0; c < 2; c++) {
            ServerProcess server = launcher.startFresh(launcher.programs().get(c));
            Loads loads = launcher.loads(server, new KeySpace("bench/key/", KEYS), VALUE_BYTES);
            loads.fill(100, 16, Duration.ofMinutes(30)).orThrow();
            loads.stream(options.warmup(Timing.LONG)).orThrow();
            for (int i = 0; i < options.alternations; i++) {
                LoadResult stream = loads.stream(Duration.ZERO).orThrow();
                rates.get(c).add(stream.megabytesPerSecond());
                growth.get(c).add((bytes(stream, "rss_most_bytes") - bytes(stream, "rss_before_bytes")) / 1048576);
            }
            launcher.stop(server);
        }
        report.add(new MeasureRow(ID, "MB/s", Spread.of(rates.get(0)), Spread.of(rates.get(1)), null));
        report.add(new MeasureRow(
                ID,
                "resident memory above that before the stream, MiB",
                Spread.of(growth.get(0)),
                Spread.of(growth.get(1)),
                Goal.atMost(64)));
    }

    private static double bytes(LoadResult result, String key) {
        return result.more().get(key) instanceof Number number ? number.doubleValue() : Double.NaN;
    }
}
