package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The throughput and latency results of one scenario.
 *
 * @param starts the windows of each server start
 * @param details the names of the figures that only this kind of load has
 */
record WindowRow(
        String id,
        List<Samples> starts,
        Set<String> details,
        boolean disturbed,
        @Nullable Goal throughputGoal,
        @Nullable Goal p99Goal) {

    /** The names of the two sides. */
    record Names(String first, String second) {}

    static List<String> columns(Names names) {
        return List.of(
                "row",
                names.first + " /s",
                names.second + " /s",
                "ratio (min..max)",
                "p99 " + names.first + " us",
                "p99 " + names.second + " us",
                "p99 ratio (min..max)",
                "CPU us/op " + names.first,
                names.second,
                "client",
                "CPU ratio (min..max)",
                "RSS MiB " + names.first,
                names.second,
                "foreign CPU %",
                "errors",
                "goal",
                "met",
                "remarks");
    }

    /** Adds the results of another server start. */
    WindowRow plus(WindowRow more) {
        List<Samples> all = new ArrayList<>(starts);
        all.addAll(more.starts);
        return new WindowRow(id, all, details, disturbed || more.disturbed, throughputGoal, p99Goal);
    }

    Names names() {
        List<String> servers = starts.get(0).servers();
        return new Names(servers.get(0), servers.get(1));
    }

    /** Returns the windows of all starts. */
    Samples windows() {
        Samples all = new Samples();
        for (Samples start : starts) {
            start.servers().forEach(server -> start.of(server).forEach(sample -> all.add(server, sample.figures())));
        }
        return all;
    }

    /** Returns the CPU share of other processes in each alternation: the higher one of its two windows. */
    static List<Double> foreignShares(Samples samples) {
        List<Sample> second = samples.of(samples.servers().get(1));
        return samples.of(samples.servers().get(0)).stream()
                .map(first -> Math.max(
                        first.number(LoadResult.FOREIGN_CPU),
                        second.get(first.round()).number(LoadResult.FOREIGN_CPU)))
                .toList();
    }

    Spread ratio() {
        return ratioOf(LoadResult.PER_SECOND);
    }

    Spread p99Ratio() {
        return ratioOf(LoadResult.P99);
    }

    /** Returns the ratio of server CPU per operation. */
    Spread cpuRatio() {
        return ratioOf(LoadResult.SERVER_CPU);
    }

    /**
     * Takes one sample per alternation, or per start if there are several: JIT compilation differs between JVM runs,
     * which more alternations cannot average out. A start uses the mean of its windows, so that rare stalls are
     * included.
     */
    private Spread ratioOf(String figure) {
        Names names = names();
        if (starts.size() == 1) {
            return Spread.of(starts.get(0).ratios(names.second, names.first, sample -> sample.number(figure)));
        }
        return Spread.of(starts.stream()
                .map(start -> start.sum(names.second, figure) / start.sum(names.first, figure))
                .filter(Double::isFinite)
                .toList());
    }

    boolean met() {
        boolean fast = throughputGoal == null || throughputGoal.met(ratio().median());
        boolean latencyMet = p99Goal == null || p99Goal.met(p99Ratio().median());
        return fast && latencyMet && errors() == 0;
    }

    long errors() {
        Samples all = windows();
        return (long) (all.sum(names().first, LoadResult.ERRORS) + all.sum(names().second, LoadResult.ERRORS));
    }

    List<String> cells() {
        String goal =
                (throughputGoal == null ? "" : throughputGoal.toString()) + (p99Goal == null ? "" : ", p99 " + p99Goal);
        return List.of(
                disturbed ? id + " ~" : id,
                Numbers.format("%.0f", first(LoadResult.PER_SECOND)),
                Numbers.format("%.0f", second(LoadResult.PER_SECOND)),
                ratio().toString(),
                Numbers.format("%.0f", first(LoadResult.P99)),
                Numbers.format("%.0f", second(LoadResult.P99)),
                p99Ratio().toString(),
                Numbers.format("%.1f", first(LoadResult.SERVER_CPU)),
                Numbers.format("%.1f", second(LoadResult.SERVER_CPU)),
                Numbers.format("%.2f", (first(LoadResult.CLIENT_CPU) + second(LoadResult.CLIENT_CPU)) / 2),
                cpuRatio().toString(),
                Numbers.format("%.0f", first(LoadResult.RSS) / (1 << 20)),
                Numbers.format("%.0f", second(LoadResult.RSS) / (1 << 20)),
                Numbers.format("%.0f", 100 * Spread.of(foreignShares(windows())).median()),
                Long.toString(errors()),
                goal,
                goal.isEmpty() ? "" : met() ? "yes" : "no",
                remarks());
    }

    /** Returns the load-specific details of the last alternation. */
    private String remarks() {
        return details.stream()
                .map(name -> "%s %s / %s".formatted(name, last(names().first, name), last(names().second, name)))
                .collect(Collectors.joining("; "));
    }

    private String last(String server, String name) {
        List<Sample> windows = windows().of(server);
        Object value = windows.get(windows.size() - 1).figures().getOrDefault(name, "-");
        return value instanceof Double number ? Numbers.format("%.1f", number) : value.toString();
    }

    Map<String, Object> toMap() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("id", id);
        map.put("starts", starts.size());
        ratio().putInto(map, "ratio");
        p99Ratio().putInto(map, "p99_ratio");
        cpuRatio().putInto(map, "cpu_ratio");
        map.put("disturbed", disturbed);
        map.put("goal", String.valueOf(throughputGoal));
        map.put("p99_goal", String.valueOf(p99Goal));
        map.put("met", met());
        map.putAll(windows().json());
        return map;
    }

    double first(String figure) {
        return windows().spread(names().first, figure).median();
    }

    double second(String figure) {
        return windows().spread(names().second, figure).median();
    }
}
