package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The duration of a cluster event, and put latency before and during it, over several rounds. */
final class DisturbedPuts {
    private final List<Double> seconds = new ArrayList<>();
    private final List<Double> before = new ArrayList<>();
    private final List<Double> meanwhile = new ArrayList<>();
    private final List<Double> ratios = new ArrayList<>();
    private final Map<String, Long> errors = new TreeMap<>();
    private long failed;

    void add(double durationSeconds, LoadResult putsBefore, LoadResult putsMeanwhile) {
        double p99Before = putsBefore.latency().p99Micros();
        double p99Meanwhile = putsMeanwhile.latency().p99Micros();
        seconds.add(durationSeconds);
        before.add(p99Before / 1e3);
        meanwhile.add(p99Meanwhile / 1e3);
        ratios.add(p99Meanwhile / p99Before);
        failed += putsMeanwhile.errors();
        putsMeanwhile.errorTexts().forEach((text, count) -> errors.merge(text, count, Long::sum));
    }

    /** Adds the rows to the report. */
    static void report(
            Report report,
            String id,
            String durationLabel,
            @Nullable Goal durationGoal,
            DisturbedPuts etcd,
            DisturbedPuts ours) {
        report.add(row(id, durationLabel, etcd.seconds, ours.seconds, durationGoal));
        report.add(row(id, "p99 of puts before, ms", etcd.before, ours.before, null));
        report.add(row(id, "p99 of puts meanwhile, ms", etcd.meanwhile, ours.meanwhile, null));
        report.add(row(id, "p99 meanwhile against before", etcd.ratios, ours.ratios, Goal.atMost(3)));
        report.add(new MeasureRow(
                id,
                "puts failed meanwhile, in all",
                Spread.of((double) etcd.failed),
                Spread.of((double) ours.failed),
                Goal.atMost(0)));
        if (etcd.failed + ours.failed > 0) {
            report.remark(
                    "%s: p99 excludes failed puts: etcd %s, MetaStore %s".formatted(id, etcd.errors, ours.errors));
        }
    }

    double medianSeconds() {
        return Spread.of(seconds).median();
    }

    private static MeasureRow row(String id, String label, List<Double> etcd, List<Double> ours, @Nullable Goal goal) {
        return new MeasureRow(id, label, Spread.of(etcd), Spread.of(ours), goal);
    }
}
