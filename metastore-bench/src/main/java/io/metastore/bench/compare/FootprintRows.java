package io.metastore.bench.compare;

import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.ProcessUsage;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** The memory and disk use of a single member with little data. Each row starts new servers. */
record FootprintRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private static final double MIB = 1 << 20;
    private static final int BUDGET_MIB = 256;
    private static final int LIST_COUNT = 5;
    private static final KeySpace KEYS = new KeySpace("bench/key/", 10_000);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private record Lists(double peakMebibytes, long served) {}

    void idle(String id) {
        List<ServerProcess> servers = start();
        Pause.millis(options.scaled(5_000));
        add(id, "idle RSS, MiB", Goal.atMost(150), servers, FootprintRows::resident);
    }

    void puts(String id) {
        int puts = options.scaled(60_000);
        add(id, "RSS after " + puts + " puts, MiB", Goal.atMost(260), start(), server -> {
            overwrite(launcher.loads(server, KEYS, 256), puts, 100);
            return resident(server);
        });
    }

    void afterLoad(String id) {
        int restMillis = options.scaled(60_000);
        // The first server is idle while the second is under load.
        List<CompletableFuture<Double>> rssAfterIdle = new ArrayList<>();
        for (ServerProcess server : start()) {
            Loads loads = launcher.loads(server, KEYS, 1_000);
            overwrite(loads, options.scaled(200_000), 500);
            Window reads = new Window(16, Duration.ZERO, Duration.ofMillis(options.scaled(5_000)));
            loads.fill(100, 4, TIMEOUT).orThrow();
            loads.range(1_000, reads).orThrow();
            loads.compact(TIMEOUT).orThrow();
            rssAfterIdle.add(CompletableFuture.supplyAsync(
                    () -> resident(server), CompletableFuture.delayedExecutor(restMillis, TimeUnit.MILLISECONDS)));
        }
        add(
                id,
                "RSS " + restMillis / 1_000 + " s after heavy load, MiB",
                Goal.atMost(300),
                rssAfterIdle,
                RowGroup::join);
    }

    void lists(String id) {
        List<Lists> results = List.of(
                list(launcher.programs().get(0)),
                list(launcher.programs().get(1).with("--memory-budget=" + (BUDGET_MIB << 20))));
        add(id, "peak anonymous memory, MiB", Goal.atMost(BUDGET_MIB), results, Lists::peakMebibytes);
        add(id, "lists answered", Goal.atLeast(LIST_COUNT), results, Lists::served);
    }

    private Lists list(ServerProgram program) {
        ServerProcess server = launcher.startFresh(program);
        Loads loads = launcher.loads(server, new KeySpace("bench/key/", options.scaled(3_000)), 10_000);
        CompletableFuture<Long> served = CompletableFuture.supplyAsync(() -> {
            loads.fill(1, 20, TIMEOUT).orThrow();
            long bytes = (long) loads.keys().count() * loads.values().valueBytes();
            Call list = Call.of(loads.keys().all(), ResponseCheck.minBytes(bytes));
            return IntStream.range(0, LIST_COUNT)
                    .filter(i -> loads.driver().runOnce("list", TIMEOUT, list).errors() == 0)
                    .count();
        });
        double peak = 0;
        do {
            Pause.millis(10);
            peak = Math.max(peak, ProcessUsage.memory(server.pid()).anonymousMebibytes());
        } while (!served.isDone());
        return new Lists(peak, RowGroup.join(served));
    }

    void disk(String id) {
        add(id, "disk after churn, compaction and defragmentation, MiB", Goal.atMost(200), start(), server -> {
            Loads loads = ChurnRows.loads(launcher, server);
            for (int round = 0; round < options.scaled(24); round++) {
                ChurnRows.churn(loads, round, 80);
            }
            loads.compact(TIMEOUT).orThrow();
            loads.defragment(TIMEOUT).orThrow();
            return server.dataBytes() / MIB;
        });
    }

    private List<ServerProcess> start() {
        return launcher.programs().stream().map(launcher::startFresh).toList();
    }

    private <T> void add(String id, String label, Goal goal, List<T> sides, ToDoubleFunction<T> measure) {
        double[] values = sides.stream().mapToDouble(measure).toArray();
        report.add(new MeasureRow(id, label, Spread.of(values[0]), Spread.of(values[1]), goal));
    }

    private static void overwrite(Loads loads, int puts, int inFlight) {
        loads.write(puts, 1, inFlight, TIMEOUT, loads::overwrite).orThrow();
    }

    private static double resident(ServerProcess server) {
        return ProcessUsage.memory(server.pid()).residentMebibytes();
    }
}
