package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.runner.Alternation;
import io.metastore.bench.scenario.Goal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The throughput and latency results of one scenario.
 *
 * @param starts the alternations, grouped by server start
 */
record WindowRow(
        String id,
        Names names,
        List<List<Alternation>> starts,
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
        List<List<Alternation>> all = new ArrayList<>(starts);
        all.addAll(more.starts);
        return new WindowRow(id, names, all, disturbed || more.disturbed, throughputGoal, p99Goal);
    }

    List<Alternation> alternations() {
        return starts.stream().flatMap(List::stream).toList();
    }

    Spread ratio() {
        return ratioOf(LoadResult::perSecond);
    }

    Spread p99Ratio() {
        return ratioOf(result -> result.latency().p99Micros());
    }

    /** Returns the ratio of server CPU per operation. */
    Spread cpuRatio() {
        return ratioOf(LoadResult::serverMicrosPerOperation);
    }

    /**
     * Takes one sample per alternation, or per start if there are several: JIT compilation differs between JVM runs,
     * which more alternations cannot average out. A start uses the mean of its windows, so that rare stalls are
     * included.
     */
    private Spread ratioOf(ToDoubleFunction<LoadResult> figure) {
        List<List<Alternation>> samples = starts.size() > 1
                ? starts
                : alternations().stream().map(List::of).toList();
        return Spread.of(samples.stream()
                .map(sample -> Alternation.ratio(sample, figure))
                .toList());
    }

    boolean met() {
        boolean fast = throughputGoal == null || throughputGoal.met(ratio().median());
        boolean latencyMet = p99Goal == null || p99Goal.met(p99Ratio().median());
        return fast && latencyMet && errors() == 0;
    }

    long errors() {
        return alternations().stream()
                .mapToLong(a -> a.first().errors() + a.second().errors())
                .sum();
    }

    List<String> cells() {
        String goal =
                (throughputGoal == null ? "" : throughputGoal.toString()) + (p99Goal == null ? "" : ", p99 " + p99Goal);
        return List.of(
                disturbed ? id + " ~" : id,
                Numbers.format("%.0f", first(LoadResult::perSecond)),
                Numbers.format("%.0f", second(LoadResult::perSecond)),
                ratio().toString(),
                Numbers.format("%.0f", first(r -> r.latency().p99Micros())),
                Numbers.format("%.0f", second(r -> r.latency().p99Micros())),
                p99Ratio().toString(),
                Numbers.format("%.1f", first(LoadResult::serverMicrosPerOperation)),
                Numbers.format("%.1f", second(LoadResult::serverMicrosPerOperation)),
                Numbers.format(
                        "%.2f",
                        median(a -> (a.first().clientMicrosPerOperation()
                                        + a.second().clientMicrosPerOperation())
                                / 2)),
                cpuRatio().toString(),
                Numbers.format("%.0f", first(WindowRow::residentMebibytes)),
                Numbers.format("%.0f", second(WindowRow::residentMebibytes)),
                Numbers.format("%.0f", 100 * median(Alternation::foreignShare)),
                Long.toString(errors()),
                goal,
                goal.isEmpty() ? "" : met() ? "yes" : "no",
                remarks());
    }

    /** Returns the load-specific details of the last alternation. */
    private String remarks() {
        List<Alternation> alternations = alternations();
        if (alternations.isEmpty()) {
            return "";
        }
        Alternation last = alternations.get(alternations.size() - 1);
        Set<String> keys = new LinkedHashSet<>(last.first().more().keySet());
        keys.addAll(last.second().more().keySet());
        List<String> remarks = new ArrayList<>();
        keys.forEach(key -> remarks.add("%s %s / %s"
                .formatted(
                        key,
                        plain(last.first().more().getOrDefault(key, "-")),
                        plain(last.second().more().getOrDefault(key, "-")))));
        return String.join("; ", remarks);
    }

    private static String plain(Object value) {
        return value instanceof Double number ? Numbers.format("%.1f", number) : value.toString();
    }

    Map<String, Object> toMap() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("id", id);
        map.put("starts", starts.size());
        map.put("ratio", ratio().median());
        map.put("ratio_min", ratio().min());
        map.put("ratio_max", ratio().max());
        map.put("p99_ratio", p99Ratio().median());
        map.put("p99_ratio_min", p99Ratio().min());
        map.put("p99_ratio_max", p99Ratio().max());
        map.put("cpu_ratio", cpuRatio().median());
        map.put("cpu_ratio_min", cpuRatio().min());
        map.put("cpu_ratio_max", cpuRatio().max());
        map.put("disturbed", disturbed);
        map.put("goal", String.valueOf(throughputGoal));
        map.put("p99_goal", String.valueOf(p99Goal));
        map.put("met", met());
        map.put(names.first, alternations().stream().map(a -> a.first().toMap()).toList());
        map.put(
                names.second,
                alternations().stream().map(a -> a.second().toMap()).toList());
        return map;
    }

    double first(ToDoubleFunction<LoadResult> of) {
        return median(a -> of.applyAsDouble(a.first()));
    }

    double second(ToDoubleFunction<LoadResult> of) {
        return median(a -> of.applyAsDouble(a.second()));
    }

    private double median(Function<Alternation, Double> of) {
        return Spread.of(alternations().stream().map(of).toList()).median();
    }

    private static double residentMebibytes(LoadResult result) {
        return result.serverMemory().residentMebibytes();
    }
}
