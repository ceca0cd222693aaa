package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Measures throughput, memory and restart time with ten million keys, one server at a time. Throughput is compared with
 * that at ten thousand keys.
 */
final class ScaleRows implements RowGroup {
    private static final String ID = "scale-10m";
    private static final int FEW_KEYS = 10_000;
    private static final int VALUE_BYTES = 100;
    private static final int IN_FLIGHT = 256;
    private static final int RESTARTS = 3;
    private static final int SETTLE_SECONDS = 10;

    private static final String PUT_SHARE =
            String.format(Locale.ROOT, "put throughput against that at %d keys", FEW_KEYS);
    private static final String GET_SHARE =
            String.format(Locale.ROOT, "get throughput against that at %d keys", FEW_KEYS);
    private static final String RESIDENT = "resident after puts and gets, MiB";
    private static final String RESTART_READY = "restart to ready line, s";
    private static final String RESTART_GET = "restart to first linearizable get, s";
    private static final String RESTART_RESIDENT = "resident after the restart, MiB";

    @Override
    public List<String> ids() {
        return List.of(ID);
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        Map<String, Spread> etcd =
                measure(launcher, options, launcher.programs().get(0));
        Map<String, Spread> ours =
                measure(launcher, options, launcher.programs().get(1));
        Map<String, Goal> goals = Map.of(
                PUT_SHARE, Goal.atLeast(0.8),
                GET_SHARE, Goal.atLeast(0.8),
                RESIDENT, Goal.atMost(1536),
                RESTART_READY, Goal.atMost(3),
                RESTART_GET, Goal.atMost(3));
        etcd.forEach((label, spread) ->
                report.add(new MeasureRow(ID, label, spread, ours.getOrDefault(label, Spread.NONE), goals.get(label))));
    }

    private static Map<String, Spread> measure(ServerLauncher launcher, CompareOptions options, ServerProgram program) {
        Map<String, Spread> found = new LinkedHashMap<>();
        ServerProcess small = launcher.startFresh(program);
        Rates few = rates(launcher, options, small, FEW_KEYS);
        launcher.stop(small);

        ServerProcess large = launcher.startFresh(program);
        Rates many = rates(launcher, options, large, options.scaleKeys);
        found.put(String.format(Locale.ROOT, "puts/s at %d keys", FEW_KEYS), few.puts);
        found.put(String.format(Locale.ROOT, "puts/s at %d keys", options.scaleKeys), many.puts);
        found.put(PUT_SHARE, share(many.puts, few.puts));
        found.put(String.format(Locale.ROOT, "gets/s at %d keys", FEW_KEYS), few.gets);
        found.put(String.format(Locale.ROOT, "gets/s at %d keys", options.scaleKeys), many.gets);
        found.put(GET_SHARE, share(many.gets, few.gets));
        found.put(RESIDENT, Spread.of(many.residentMebibytes));
        launcher.stop(large);

        List<Double> ready = new ArrayList<>();
        List<Double> firstGet = new ArrayList<>();
        List<Double> resident = new ArrayList<>();
        for (int i = 0; i < RESTARTS; i++) {
            ServerProcess restarted = launcher.restart(large);
            ready.add(restarted.untilReady().toNanos() / 1e9);
            LoadResult get = launcher.loads(restarted, new KeySpace("bench/key/", FEW_KEYS), VALUE_BYTES)
                    .get(new Window(1, Duration.ZERO, Duration.ofMillis(1)))
                    .orThrow();
            firstGet.add((System.nanoTime() - restarted.startNanos()) / 1e9);
            resident.add(get.serverMemory().residentMebibytes());
            launcher.stop(restarted);
        }
        found.put(RESTART_READY, Spread.of(ready));
        found.put(RESTART_GET, Spread.of(firstGet));
        found.put(RESTART_RESIDENT, Spread.of(resident));
        launcher.delete(large.dir());
        return found;
    }

    private record Rates(Spread puts, Spread gets, double residentMebibytes) {}

    private static Rates rates(ServerLauncher launcher, CompareOptions options, ServerProcess server, int keys) {
        Loads loads = launcher.loads(server, new KeySpace("bench/key/", keys), VALUE_BYTES);
        LoadResult filled = loads.fill(100, 16, Duration.ofHours(2)).orThrow();
        ServerLauncher.progress(String.format(
                Locale.ROOT, "%s filled with %d keys, %.0f/s", server.program().name(), keys, filled.perSecond()));
        Pause.millis(Duration.ofSeconds(SETTLE_SECONDS).toMillis());
        Window warm = new Window(IN_FLIGHT, Duration.ZERO, options.warmup(Timing.LONG));
        Window plan = new Window(IN_FLIGHT, options.lead(Timing.LONG), options.window(Timing.LONG));
        loads.put(warm).orThrow();
        Spread puts = repeated(() -> loads.put(plan));
        loads.get(warm).orThrow();
        Spread gets = repeated(() -> loads.get(plan));
        double resident = loads.get(plan).orThrow().serverMemory().residentMebibytes();
        return new Rates(puts, gets, resident);
    }

    private static Spread repeated(Supplier<LoadResult> load) {
        double[] rates = new double[3];
        for (int i = 0; i < rates.length; i++) {
            rates[i] = load.get().orThrow().perSecond();
        }
        return Spread.of(rates);
    }

    private static Spread share(Spread many, Spread few) {
        return Spread.of(few.median() == 0 ? 0 : many.median() / few.median());
    }
}
