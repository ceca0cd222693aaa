package io.metastore.bench.compare;

import io.metastore.bench.cluster.Pairing;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.scenario.Dataset;
import java.time.Duration;

/** Defragments a store that is half garbage, under concurrent puts. */
final class DefragRows {
    static final String ID = "defrag-5g";
    private static final int VALUE_BYTES = 1_000;
    private static final Duration FILL_TIMEOUT = Duration.ofMinutes(30);
    private static final Duration TIMEOUT = Duration.ofMinutes(9);
    /** Few, because measuring both servers once takes minutes. */
    private static final int MAX_ALTERNATIONS = 3;

    private DefragRows() {}

    static void run(ServerLauncher launcher, CompareOptions options, Report report) {
        Dataset dataset = Dataset.filled("bench/key/", options.defragKeys(VALUE_BYTES), VALUE_BYTES);
        Samples samples = new Samples();
        try (Comparison comparison =
                new Comparison(launcher, options, Pairing.ETCD_AND_OURS.sides(launcher), 1, dataset)) {
            comparison.addRounds(samples, Math.min(MAX_ALTERNATIONS, options.alternations), (loads, sample) -> {
                overwrite(loads);
                ConcurrentPuts.warmUp(loads, options);
                ConcurrentPuts.measure(loads, options, sample, () -> {
                    LoadResult call = loads.defragment(TIMEOUT).orThrow();
                    sample.put("defragmentation, s", call.latency().maxMicros() / 1e6);
                });
            });
        }
        report.add(ID, samples, ConcurrentPuts.GOALS);
    }

    /** Creates as much garbage as there is live data. */
    private static void overwrite(Loads loads) {
        loads.fill(100, 16, FILL_TIMEOUT).orThrow();
        loads.compact(FILL_TIMEOUT).orThrow();
    }
}
