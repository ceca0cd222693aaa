package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** Adds the {@link ConcurrentPuts} of both servers to the report. */
final class ConcurrentPutsTable {
    private final String id;
    private final Report report;
    private final List<ConcurrentPuts> etcd = new ArrayList<>();
    private final List<ConcurrentPuts> ours = new ArrayList<>();

    ConcurrentPutsTable(String id, Report report) {
        this.id = id;
        this.report = report;
    }

    /** Adds one pair of measurements: the baseline's result, then MetaStore's. */
    void add(List<ConcurrentPuts> pair) {
        etcd.add(pair.get(0));
        ours.add(pair.get(1));
    }

    /** Adds the throughput and latency of the puts. */
    void addPuts() {
        add("puts/s before", b -> b.before().perSecond(), null);
        add("puts/s meanwhile", b -> b.meanwhile().perSecond(), null);
        add("p99 of puts before, ms", ConcurrentPuts::p99MillisBefore, null);
        add("p99 of puts meanwhile, ms", ConcurrentPuts::p99MillisMeanwhile, null);
        add("p99 meanwhile against before", ConcurrentPuts::p99Ratio, Goal.atMost(2));
        add("longest put before, ms", b -> b.before().latency().maxMicros() / 1e3, null);
        add("longest put meanwhile, ms", b -> b.meanwhile().latency().maxMicros() / 1e3, null);
        add("longest time without a successful put, ms", b -> stallMillis(b.meanwhile()), null);
        add("puts failed meanwhile", b -> b.meanwhile().errors(), Goal.atMost(0));
    }

    void add(String label, ToDoubleFunction<ConcurrentPuts> of, @Nullable Goal goal) {
        report.add(new MeasureRow(id, label, spread(etcd, of), spread(ours, of), goal));
    }

    /** Adds MetaStore's ratio to the baseline in the same pair of measurements. */
    void addRatio(String label, ToDoubleFunction<ConcurrentPuts> of, Goal goal) {
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < ours.size(); i++) {
            ratios.add(of.applyAsDouble(ours.get(i)) / of.applyAsDouble(etcd.get(i)));
        }
        report.add(new MeasureRow(id, label, Spread.of(1), Spread.of(ratios), goal));
    }

    private static Spread spread(List<ConcurrentPuts> all, ToDoubleFunction<ConcurrentPuts> of) {
        return Spread.of(all.stream().mapToDouble(of).toArray());
    }

    private static double stallMillis(LoadResult puts) {
        return puts.more().get(LoadResult.LONGEST_STALL) instanceof Number millis ? millis.doubleValue() : 0;
    }
}
