package io.metastore.bench.compare;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.cluster.Pairing;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.scenario.Dataset;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Downloads a 1 GB snapshot, with and without concurrent puts. */
final class SnapshotRows {
    static final String ID = "snapshot-1g";
    private static final String ALONE = "snapshot alone, MB/s";
    private static final String ALONE_RATIO = "its MB/s alone against etcd's";
    private static final String BESIDE = "snapshot beside puts, MB/s";
    private static final String BESIDE_RATIO = "its MB/s against etcd's";
    private static final int VALUE_BYTES = 1_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private SnapshotRows() {}

    static void run(ServerLauncher launcher, CompareOptions options, Report report) {
        Dataset dataset = Dataset.filled("bench/key/", options.snapshotKeys(VALUE_BYTES), VALUE_BYTES);
        Samples samples = new Samples();
        // The snapshot has an event loop of its own, so that puts do not wait for its bytes in the client.
        try (ClientEventLoop reader = new ClientEventLoop();
                Comparison comparison =
                        new Comparison(launcher, options, Pairing.ETCD_AND_OURS.sides(launcher), 1, dataset)) {
            comparison.addRounds(samples, options.alternations, (loads, sample) -> {
                if (sample.round() == 0) { // Only once, because each put makes the store larger.
                    ConcurrentPuts.warmUp(loads, options);
                }
                Loads download = loads.withLoop(reader);
                sample.put(ALONE, download.snapshot(TIMEOUT).orThrow().megabytesPerSecond());
                ConcurrentPuts.measure(loads, options, sample, () -> {
                    LoadResult snapshot = download.snapshot(TIMEOUT).orThrow();
                    sample.put("snapshot, MB", snapshot.responseBytes() / 1e6);
                    sample.put(BESIDE, snapshot.megabytesPerSecond());
                });
            });
        }
        Map<String, Goal> goals = new HashMap<>(ConcurrentPuts.GOALS);
        goals.putAll(Map.of(ALONE_RATIO, Goal.atLeast(1), BESIDE_RATIO, Goal.atLeast(1)));
        report.add(ID, samples, goals, Map.of(ALONE, ALONE_RATIO, BESIDE, BESIDE_RATIO));
    }
}
