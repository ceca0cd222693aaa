package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.ProcessUsage;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.runner.StartProbe;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Measures throughput, memory and restart time with ten million keys, one server at a time. Throughput is compared with
 * that at ten thousand keys.
 */
record ScaleRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private static final int FEW_KEYS = 10_000;
    private static final int VALUE_BYTES = 100;
    private static final int IN_FLIGHT = 256;
    private static final int RESTARTS = 3;
    private static final int SETTLE_SECONDS = 10;

    private static final String PUT_SHARE = "put throughput against that at " + FEW_KEYS + " keys";
    private static final String GET_SHARE = "get throughput against that at " + FEW_KEYS + " keys";
    private static final String RESIDENT = "resident after puts and gets, MiB";
    private static final String RESTART_READY = "restart to ready line, s";
    private static final String RESTART_GET = "restart to first linearizable get, s";
    private static final String RESTART_RESIDENT = "resident after the restart, MiB";

    void run(String id) {
        Samples samples = new Samples();
        for (ServerProgram program : launcher.programs()) {
            measure(program, (label, value) -> samples.add(program.name(), Map.of(label, value)));
        }
        Map<String, Goal> goals = Map.of(
                PUT_SHARE, Goal.atLeast(0.8),
                GET_SHARE, Goal.atLeast(0.8),
                RESIDENT, Goal.atMost(1536),
                RESTART_READY, Goal.atMost(3),
                RESTART_GET, Goal.atMost(3));
        report.add(id, samples, goals);
    }

    private void measure(ServerProgram program, BiConsumer<String, Double> found) {
        ServerProcess small = launcher.startFresh(program);
        Rates few = rates(small, FEW_KEYS);
        launcher.stop(small);

        ServerProcess large = launcher.startFresh(program);
        Rates many = rates(large, options.scaleKeys);
        few.puts.forEach(rate -> found.accept("puts/s at " + FEW_KEYS + " keys", rate));
        many.puts.forEach(rate -> found.accept("puts/s at " + options.scaleKeys + " keys", rate));
        found.accept(PUT_SHARE, share(many.puts, few.puts));
        few.gets.forEach(rate -> found.accept("gets/s at " + FEW_KEYS + " keys", rate));
        many.gets.forEach(rate -> found.accept("gets/s at " + options.scaleKeys + " keys", rate));
        found.accept(GET_SHARE, share(many.gets, few.gets));
        found.accept(RESIDENT, many.residentMebibytes);
        launcher.stop(large);

        for (int i = 0; i < RESTARTS; i++) {
            StartProbe start = StartProbe.restart(launcher, large, new KeySpace("bench/key/", FEW_KEYS), VALUE_BYTES);
            found.accept(RESTART_READY, start.readySeconds());
            found.accept(RESTART_GET, start.firstResponseSeconds());
            found.accept(
                    RESTART_RESIDENT, ProcessUsage.memory(start.server().pid()).residentMebibytes());
            launcher.stop(start.server());
        }
        launcher.delete(large.dir());
    }

    private record Rates(List<Double> puts, List<Double> gets, double residentMebibytes) {}

    private Rates rates(ServerProcess server, int keys) {
        Loads loads = launcher.loads(server, new KeySpace("bench/key/", keys), VALUE_BYTES);
        LoadResult filled = loads.fill(100, 16, Duration.ofHours(2)).orThrow();
        ServerLauncher.progress(String.format(
                Locale.ROOT, "%s filled with %d keys, %.0f/s", server.program().name(), keys, filled.perSecond()));
        Pause.millis(Duration.ofSeconds(SETTLE_SECONDS).toMillis());
        Window warm = options.warmUpWindow(IN_FLIGHT);
        Window plan = new Window(IN_FLIGHT, options.lead(Timing.LONG), options.window(Timing.LONG));
        loads.put(warm).orThrow();
        List<Double> puts = repeated(() -> loads.put(plan));
        loads.get(warm).orThrow();
        List<Double> gets = repeated(() -> loads.get(plan));
        double resident = loads.get(plan).orThrow().serverMemory().residentMebibytes();
        return new Rates(puts, gets, resident);
    }

    private static List<Double> repeated(Supplier<LoadResult> load) {
        return Stream.generate(() -> load.get().orThrow().perSecond()).limit(3).toList();
    }

    private static double share(List<Double> many, List<Double> few) {
        return Spread.of(many).median() / Spread.of(few).median();
    }
}
