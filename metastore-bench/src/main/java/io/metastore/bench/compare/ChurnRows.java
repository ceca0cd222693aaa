package io.metastore.bench.compare;

import io.metastore.bench.client.Request;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.Values;
import io.metastore.bench.measure.Samples;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Disk use over time under 2 MiB/s of overwrites with auto-compaction. The load needs little CPU, so both servers run
 * at once.
 */
record ChurnRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private static final KeySpace HOT_KEYS = new KeySpace("bench/hot/", 4);
    private static final int HOT_VALUE_BYTES = 256 << 10;
    private static final int HOT_PUTS_PER_SECOND = 8;
    private static final KeySpace COLD_KEYS = new KeySpace("bench/cold/", 2_000);
    private static final Values COLD_VALUES = new Values(8 << 10);
    private static final KeySpace SMALL_KEYS = new KeySpace("bench/small/", 100);
    private static final Values SMALL_VALUES = new Values(1_000);
    private static final int PERIOD_SECONDS = 60;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    void run(String id) {
        List<ServerProcess> servers = launcher.programs().stream()
                .map(program -> launcher.startFresh(
                        program.with("--auto-compaction-mode=periodic", "--auto-compaction-retention=10s")))
                .toList();
        List<Loads> loads =
                servers.stream().map(server -> loads(launcher, server)).toList();
        Samples minute = new Samples();
        long start = System.nanoTime();
        for (int second = 1; second <= options.churnSeconds; second++) {
            int end = Math.min((second + PERIOD_SECONDS - 1) / PERIOD_SECONDS * PERIOD_SECONDS, options.churnSeconds);
            String label = "disk use in the minute up to " + end + " s, MiB";
            for (int side = 0; side < 2; side++) {
                churn(loads.get(side), second, HOT_PUTS_PER_SECOND);
                ServerProcess server = servers.get(side);
                minute.add(server.program().name(), Map.of(label, server.dataBytes() / 1048576.0));
            }
            Pause.millis(Math.max(0, second * 1_000L - (System.nanoTime() - start) / 1_000_000));
            if (second == end) {
                report.add(id, minute, Map.of());
                minute = new Samples();
            }
        }
    }

    static Loads loads(ServerLauncher launcher, ServerProcess server) {
        return launcher.loads(server, 1, HOT_KEYS, HOT_VALUE_BYTES);
    }

    /**
     * Overwrites large and small values, and adds a long-lived value that keeps its storage file from being deleted.
     */
    static void churn(Loads loads, int round, int hotPuts) {
        List<Request> rest = new ArrayList<>();
        rest.add(Request.put(COLD_KEYS.key(round % COLD_KEYS.count()), COLD_VALUES.random()));
        for (int key = 0; key < SMALL_KEYS.count(); key++) {
            rest.add(Request.put(SMALL_KEYS.key(key), SMALL_VALUES.random()));
        }
        loads.write(hotPuts + 1, 1, 1, TIMEOUT, i -> i < hotPuts ? loads.overwrite(i) : Request.batch(rest))
                .orThrow();
    }
}
