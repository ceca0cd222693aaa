package io.metastore.bench.scenario;

import io.metastore.bench.load.Loads;
import io.metastore.bench.load.WatchLoad;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Single requests at several concurrency levels, on 100,000 keys with values of 256 bytes. */
final class ThroughputScenarios {
    private static final Dataset KEYS = Dataset.filled("bench/key/", 100_000, 256);
    private static final Goal CONCURRENT_P99_GOAL = Goal.atMost(0.4);
    private static final Goal NOT_HIGHER = Goal.atMost(1);
    private static final List<Integer> IN_FLIGHT = List.of(50, 256, 1000, 1);
    private static final Scenario.Load TXN = (loads, window) -> loads.txn(Loads.CompareTarget.VERSION, window);

    private ThroughputScenarios() {}

    static List<Scenario> oneMember() {
        List<Scenario> all = new ArrayList<>();
        levels("put", Loads::put, CONCURRENT_P99_GOAL, 2.7, 3, 3, 1.2)
                .map(ThroughputScenarios::writing)
                .forEach(all::add);
        levels("txn", TXN, CONCURRENT_P99_GOAL, 2.8, 3.8, 3.8, 1)
                .map(ThroughputScenarios::writing)
                .forEach(all::add);
        levels("get", Loads::get, CONCURRENT_P99_GOAL, 2.7, 2.7, 2.7, 1.5).forEach(all::add);
        all.add(writing(row("lease-50", 50, (loads, window) -> loads.leases().grantAndRevoke(60, window)))
                .withGoals(Goal.atLeast(2.5), CONCURRENT_P99_GOAL));
        levels("sget", Loads::serializableGet, CONCURRENT_P99_GOAL, 2.1, 2.1, 2.1, 1)
                .forEach(all::add);
        all.add(row("range-10000", 4, (loads, window) -> loads.range(10_000, window))
                .withGoals(Goal.atLeast(1.5), null));
        all.add(watch(new WatchLoad(100, 1, 100, 256), 5));
        all.add(watch(new WatchLoad(1_000, 1_000, 1_000, 256), 2));
        all.add(watch(new WatchLoad(10_000, 10_000, 1_000, 256), 2));
        all.add(writing(row("gateway-put", 16, Loads::gatewayPut)).withGoals(Goal.atLeast(2), null));
        return all;
    }

    static List<Scenario> threeMembers() {
        List<Scenario> all = new ArrayList<>();
        levels("three-put", Loads::put, NOT_HIGHER, 2, 2.7, 3, 1)
                .map(ThroughputScenarios::writing)
                .forEach(all::add);
        levels("three-txn", TXN, NOT_HIGHER, 1.9, 2.5, 3, 1)
                .map(ThroughputScenarios::writing)
                .forEach(all::add);
        levels("three-get", Loads::get, NOT_HIGHER, 1.8, 1.8, 1.8, 1).forEach(all::add);
        levels("three-get-all", Loads::get, NOT_HIGHER, 1.8, 1.8, 1.8, 1)
                .map(row -> row.with(Scenario.Trait.ALL_MEMBERS))
                .forEach(all::add);
        return all;
    }

    static Scenario count() {
        return Scenario.of(
                        "count-1m",
                        "count",
                        Dataset.filled("bench/key/", 1_000_000, 256),
                        Timing.LONG,
                        4,
                        (loads, window) -> loads.count(500, window))
                .withGoals(Goal.atLeast(1), null);
    }

    static List<Scenario> putAndGet(String name, @Nullable Goal goal) {
        return List.of(
                writing(row(name + "-put-256", 256, Loads::put)).withGoals(goal, null),
                row(name + "-get-256", 256, Loads::get).withGoals(goal, null));
    }

    /** The throughput goals are in the order of {@link #IN_FLIGHT}. */
    private static Stream<Scenario> levels(String kind, Scenario.Load load, Goal concurrentP99, double... goals) {
        return IntStream.range(0, IN_FLIGHT.size()).mapToObj(i -> {
            int inFlight = IN_FLIGHT.get(i);
            return Scenario.of(kind + "-" + inFlight, kind, KEYS, Timing.LONG, inFlight, load)
                    .withGoals(Goal.atLeast(goals[i]), inFlight == 1 ? NOT_HIGHER : concurrentP99);
        });
    }

    private static Scenario watch(WatchLoad watch, double goal) {
        return writing(row("watch-" + watch.watchers(), 50, watch::run)).withGoals(Goal.atLeast(goal), NOT_HIGHER);
    }

    private static Scenario row(String id, int inFlight, Scenario.Load load) {
        return Scenario.of(id, id, KEYS, Timing.LONG, inFlight, load);
    }

    private static Scenario writing(Scenario scenario) {
        return scenario.with(Scenario.Trait.COMPACT_FIRST);
    }
}
