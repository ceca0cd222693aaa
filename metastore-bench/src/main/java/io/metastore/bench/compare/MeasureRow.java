package io.metastore.bench.compare;

import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A report line for a single quantity, such as a duration or a size. The goal applies to MetaStore. */
record MeasureRow(
        String id,
        String what,
        Spread etcd,
        Spread ours,
        @Nullable Goal goal) {

    static List<String> columns(String baseline) {
        return List.of("row", "measure", baseline + " (min..max)", "ours (min..max)", "goal", "met");
    }

    boolean met() {
        return goal == null || goal.met(ours.median());
    }

    List<String> cells() {
        return List.of(
                id,
                what,
                text(etcd),
                text(ours),
                goal == null ? "" : goal.toString(),
                goal == null || Double.isNaN(ours.median()) ? "" : met() ? "yes" : "no");
    }

    Map<String, Object> toMap() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("id", id);
        map.put("measure", what);
        etcd.putInto(map, "etcd");
        ours.putInto(map, "ours");
        map.put("goal", String.valueOf(goal));
        map.put("met", met());
        return map;
    }

    private static String text(Spread spread) {
        return spread.min() == spread.max() ? String.format(Locale.ROOT, "%.2f", spread.median()) : spread.toString();
    }
}
