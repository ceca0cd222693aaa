package io.metastore.bench.compare;

import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerSetup;
import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.JitWarmUp;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.ServerUnderTest;
import io.metastore.bench.scenario.Dataset;
import io.metastore.bench.scenario.Scenario;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/**
 * Starts two clusters, loads the same data into both and measures scenarios on them in {@link Rounds}. Each
 * scenario gives one row of the report.
 */
final class Comparison implements AutoCloseable {
    private static final Duration COMPACT_TIMEOUT = Duration.ofMinutes(2);

    private record Side(ServerSetup setup, AuthTokens tokens) {}

    private final ServerLauncher launcher;
    private final CompareOptions options;
    private final Map<ServerUnderTest, Side> sides = new LinkedHashMap<>();
    private final Set<String> warmKinds = new HashSet<>();
    private final Set<ClientKind> warmClients = EnumSet.noneOf(ClientKind.class);
    private Dataset dataset;

    Comparison(ServerLauncher launcher, CompareOptions options, List<ServerSetup> setups, int members, Dataset first) {
        this.launcher = launcher;
        this.options = options;
        this.dataset = first;
        for (ServerSetup setup : setups) {
            ServerUnderTest server = ServerUnderTest.start(launcher, setup.program(), members);
            sides.put(server, new Side(setup, setup.prepare(anonymousLoads(server, false))));
        }
        load(first);
    }

    private Rounds<ServerUnderTest> rounds(Duration settle) {
        return Rounds.ofRunning(List.copyOf(sides.keySet()), !options.noFreeze, settle)
                .named(server -> side(server).setup.name());
    }

    private void load(Dataset next) {
        dataset = next;
        rounds(Duration.ZERO).run(0, server -> {
            Loads loads = loads(server, false);
            try (EtcdClient client = loads.target().connect(ClientKind.OWN)) {
                next.writer().accept(loads.through(client));
            }
        });
    }

    WindowRow measure(Scenario scenario) {
        if (!scenario.dataset().equals(dataset)) {
            load(scenario.dataset());
        }
        if (scenario.traits().contains(Scenario.Trait.COMPACT_FIRST)) {
            rounds(Duration.ZERO).run(0, server -> loads(server, false)
                    .withToken(side(server).tokens.root())
                    .ensureCompacted(COMPACT_TIMEOUT));
        }
        // Connections stay open for the whole row, so that their buffers and flow-control windows are warm.
        Map<List<Endpoint>, EtcdClient> clients = new HashMap<>();
        BiFunction<ServerUnderTest, Window, LoadResult> run = (server, window) -> {
            Loads loads = loads(server, scenario.traits().contains(Scenario.Trait.ALL_MEMBERS));
            // An application shares one jetcd client among its threads.
            LoadTarget target =
                    loads.target().withConnections(scenario.client() == ClientKind.JETCD ? 1 : options.connections);
            EtcdClient client =
                    clients.computeIfAbsent(target.endpoints(), unused -> target.connect(scenario.client()));
            return scenario.load().run(loads.through(client), window).orThrow();
        };
        try {
            warmUp(scenario, run);
            return alternate(scenario, run);
        } finally {
            clients.values().forEach(EtcdClient::close);
        }
    }

    private void warmUp(Scenario scenario, BiFunction<ServerUnderTest, Window, LoadResult> run) {
        Timing timing = scenario.timing();
        // A client's first scenario also warms up its transport, however brief that scenario is.
        Duration full = options.warmup(warmClients.add(scenario.client()) ? Timing.LONG : timing);
        Duration limit = warmKinds.add(scenario.kind()) ? full : full.dividedBy(3);
        Window step = new Window(scenario.inFlight(), Duration.ZERO, timing.isBrief() ? options.window(timing) : limit);
        // MetaStore runs first, so that the server and the client are JIT-compiled at the same time.
        Duration minimum = options.warmupSeconds == null ? Duration.ZERO : limit;
        rounds(Duration.ZERO).run(1, server -> JitWarmUp.run(minimum, limit, () -> run.apply(server, step)));
    }

    private WindowRow alternate(Scenario scenario, BiFunction<ServerUnderTest, Window, LoadResult> run) {
        Timing timing = scenario.timing();
        Window window = new Window(scenario.inFlight(), options.lead(timing), options.window(timing));
        Samples all = new Samples();
        Set<String> details = new LinkedHashSet<>();
        int quiet = 0;
        while (quiet < options.alternations && all.rounds() < options.alternations + options.retries(timing)) {
            awaitQuiet(options.quietWaitSeconds(timing));
            rounds(options.settle(timing)).measure(all, 1, (server, sample) -> {
                LoadResult result = run.apply(server, window);
                sample.putAll(result.toMap());
                details.addAll(result.more().keySet());
            });
            quiet += isQuiet(WindowRow.foreignShares(all).get(all.rounds() - 1)) ? 1 : 0;
        }
        while (all.rounds() > options.alternations) {
            List<Double> shares = WindowRow.foreignShares(all);
            all.removeRound(shares.indexOf(Collections.max(shares)));
        }
        // The kernel's CPU accounting is too coarse to judge a brief window by itself.
        boolean disturbed = timing.isBrief() ? 2 * quiet < options.alternations : quiet < options.alternations;
        return new WindowRow(
                scenario.id(), List.of(all), details, disturbed, scenario.throughputGoal(), scenario.p99Goal());
    }

    private void awaitQuiet(int maxSeconds) {
        for (int i = 0; i < maxSeconds; i++) {
            CpuSample before = CpuSample.take(List.of());
            Pause.millis(1_000);
            if (isQuiet(before.until(CpuSample.take(List.of())).foreignShare())) {
                return;
            }
        }
    }

    private boolean isQuiet(double foreignShare) {
        return Double.isNaN(foreignShare) || foreignShare * 100 <= options.maxForeignPercent;
    }

    /** Adds rounds of a measurement that is not a scenario. */
    void addRounds(Samples samples, int count, BiConsumer<Loads, Sample> action) {
        rounds(options.settle(Timing.LONG))
                .measure(samples, count, (server, sample) -> action.accept(loads(server, false), sample));
    }

    /** Queries the servers' own counters. Call it last: serving HTTP makes a JVM recompile its network code. */
    List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        rounds(Duration.ZERO).run(0, server -> {
            for (ServerProcess member : server.cluster()) {
                side(server).setup.remark().apply(member).ifPresent(remarks::add);
            }
        });
        return remarks;
    }

    private Side side(ServerUnderTest server) {
        return Objects.requireNonNull(sides.get(server));
    }

    private Loads loads(ServerUnderTest server, boolean allMembers) {
        return anonymousLoads(server, allMembers).withToken(side(server).tokens.user());
    }

    private Loads anonymousLoads(ServerUnderTest server, boolean allMembers) {
        List<ServerProcess> cluster = server.cluster();
        List<ServerProcess> addressed =
                allMembers || cluster.size() == 1 ? cluster : List.of(launcher.leaderOf(cluster));
        return launcher.loads(
                cluster, addressed, dataset.keys(), dataset.values().valueBytes());
    }

    @Override
    public void close() {
        sides.keySet().forEach(server -> server.cluster().forEach(launcher::stop));
    }
}
