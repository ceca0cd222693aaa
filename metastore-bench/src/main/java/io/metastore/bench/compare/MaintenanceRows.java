package io.metastore.bench.compare;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.cluster.Pairing;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.scenario.Dataset;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** Long maintenance calls on one member, and the latency of puts before and during them. */
record MaintenanceRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private static final String FAILED = "puts failed meanwhile";
    private static final String ALONE = "snapshot alone, MB/s";
    private static final String ALONE_RATIO = "its MB/s alone against etcd's";
    private static final String BESIDE = "snapshot beside puts, MB/s";
    private static final String BESIDE_RATIO = "its MB/s against etcd's";
    private static final Map<String, Goal> GOALS = Map.of(
            DisturbedPuts.P99_RATIO,
            Goal.atMost(2),
            FAILED,
            Goal.atMost(0),
            ALONE_RATIO,
            Goal.atLeast(1),
            BESIDE_RATIO,
            Goal.atLeast(1));

    private static final int VALUE_BYTES = 1_000;
    private static final int IN_FLIGHT = 32;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration FILL_TIMEOUT = Duration.ofMinutes(30);
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration DEFRAGMENT_TIMEOUT = Duration.ofMinutes(9);
    /** Few, because defragmenting both servers once takes minutes. */
    private static final int MAX_DEFRAGMENTATIONS = 3;

    /** Downloads a snapshot, with and without concurrent puts. */
    void snapshot(String id) {
        // The snapshot has an event loop of its own, so that puts do not wait for its bytes in the client.
        try (ClientEventLoop reader = new ClientEventLoop()) {
            measure(id, options.snapshotGigabytes, options.alternations, (loads, sample) -> {
                if (sample.round() == 0) { // Only once, because each put makes the store larger.
                    loads.put(options.warmUpWindow(IN_FLIGHT)).orThrow();
                }
                Loads download = loads.withLoop(reader);
                sample.put(ALONE, download.snapshot(TIMEOUT).orThrow().megabytesPerSecond());
                putDuring(loads, sample, () -> {
                    LoadResult snapshot = download.snapshot(TIMEOUT).orThrow();
                    sample.put("snapshot, MB", snapshot.responseBytes() / 1e6);
                    sample.put(BESIDE, snapshot.megabytesPerSecond());
                });
            });
        }
    }

    /** Defragments a store that is half garbage. */
    void defragment(String id) {
        int rounds = Math.min(MAX_DEFRAGMENTATIONS, options.alternations);
        measure(id, options.defragGigabytes / 2, rounds, (loads, sample) -> {
            loads.fill(100, 16, FILL_TIMEOUT).orThrow();
            loads.compact(FILL_TIMEOUT).orThrow();
            loads.put(options.warmUpWindow(IN_FLIGHT)).orThrow();
            putDuring(loads, sample, () -> {
                LoadResult call = loads.defragment(DEFRAGMENT_TIMEOUT).orThrow();
                sample.put("defragmentation, s", call.latency().maxMicros() / 1e6);
            });
        });
    }

    private void measure(String id, double gigabytes, int rounds, BiConsumer<Loads, Sample> round) {
        Dataset dataset = Dataset.filled("bench/key/", (int) Math.max(1, gigabytes * 1e9 / VALUE_BYTES), VALUE_BYTES);
        Samples samples = new Samples();
        try (Comparison comparison =
                new Comparison(launcher, options, Pairing.ETCD_AND_OURS.sides(launcher), 1, dataset)) {
            comparison.addRounds(samples, rounds, round);
        }
        report.add(id, samples, GOALS, Map.of(ALONE, ALONE_RATIO, BESIDE, BESIDE_RATIO));
    }

    /** The call runs on another thread, and may add its own figures to the sample. */
    private void putDuring(Loads loads, Sample sample, Runnable call) {
        LoadResult before = loads.put(new Window(IN_FLIGHT, options.lead(Timing.LONG), options.window(Timing.LONG)))
                .orThrow();
        CompletableFuture<Void> callResult = CompletableFuture.runAsync(call);
        // Errors are counted, because a blocked server rejects puts.
        LoadResult meanwhile = loads.putWhile(() -> !callResult.isDone(), POLL_INTERVAL, IN_FLIGHT);
        RowGroup.join(callResult);
        sample.put("puts/s before", before.perSecond());
        sample.put("puts/s meanwhile", meanwhile.perSecond());
        DisturbedPuts.putP99(sample, before, meanwhile);
        sample.put("longest put before, ms", before.latency().maxMicros() / 1e3);
        sample.put("longest put meanwhile, ms", meanwhile.latency().maxMicros() / 1e3);
        sample.put("longest time without a successful put, ms", meanwhile.detail(LoadResult.LONGEST_STALL));
        sample.put(FAILED, (double) meanwhile.errors());
    }
}
