package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.scenario.Goal;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The duration of a cluster event, and put latency before and during it, over several rounds. */
final class DisturbedPuts {
    static final String P99_RATIO = "p99 meanwhile against before";
    private static final String FAILED = "puts failed meanwhile, in all";

    private final String durationLabel;
    private final Samples samples = new Samples();
    private final Map<String, Long> failed = new LinkedHashMap<>();
    private final Map<String, Map<String, Long>> errors = new LinkedHashMap<>();

    DisturbedPuts(String durationLabel) {
        this.durationLabel = durationLabel;
    }

    /** Add the baseline's rounds first. */
    void add(String server, double seconds, LoadResult before, LoadResult meanwhile) {
        Sample sample = new Sample(samples.of(server).size());
        sample.put(durationLabel, seconds);
        putP99(sample, before, meanwhile);
        samples.add(server, sample.figures());
        failed.merge(server, meanwhile.errors(), Long::sum);
        Map<String, Long> texts = errors.computeIfAbsent(server, unused -> new TreeMap<>());
        meanwhile.errorTexts().forEach((text, count) -> texts.merge(text, count, Long::sum));
    }

    static void putP99(Sample sample, LoadResult before, LoadResult meanwhile) {
        sample.put("p99 of puts before, ms", before.latency().p99Micros() / 1e3);
        sample.put("p99 of puts meanwhile, ms", meanwhile.latency().p99Micros() / 1e3);
        sample.put(P99_RATIO, meanwhile.latency().p99Micros() / before.latency().p99Micros());
    }

    void report(Report report, String id, Goal durationGoal) {
        report.add(id, samples, Map.of(durationLabel, durationGoal, P99_RATIO, Goal.atMost(3)));
        Samples totals = new Samples();
        failed.forEach((server, count) -> totals.add(server, Map.of(FAILED, count)));
        report.add(id, totals, Map.of(FAILED, Goal.atMost(0)));
        if (Collections.max(failed.values()) > 0) {
            List<Map<String, Long>> sides = List.copyOf(errors.values());
            report.remark(id + ": p99 excludes failed puts: etcd " + sides.get(0) + ", MetaStore " + sides.get(1));
        }
    }

    double baselineSeconds() {
        return samples.spread(samples.servers().get(0), durationLabel).median();
    }
}
