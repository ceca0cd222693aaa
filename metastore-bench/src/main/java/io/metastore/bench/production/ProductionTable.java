package io.metastore.bench.production;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Collects the driver's figures over all rounds, and renders their medians, ranges and ratios. */
final class ProductionTable {
    static final String ETCD = "etcd";
    static final String METASTORE = "metastore";

    private record Row(String figure, String label) {}

    private record Series(String server, String figure) {}

    private static final List<Row> HEADLINE = List.of(
            new Row("update-p50-ms", "Update p50, ms"),
            new Row("update-p99-ms", "Update p99, ms"),
            new Row("read-p99-ms", "Read p99, ms"),
            new Row("steady-millicores", "CPU per member, steady, millicores"),
            new Row("idle-millicores", "CPU per member, idle, millicores"),
            new Row("steady-rss-mib", "RSS per member, steady, MiB"),
            new Row("load-ms", "First 5,000 puts, ms"),
            new Row("next-lists-ms", "List 30 MB, ms"),
            new Row("restart-ms", "Restart of a member, ms"),
            new Row("restart-update-p99-ms", "Update p99 in a rolling restart, ms"),
            new Row("failover-ms", "Outage after the leader is killed, ms"),
            new Row("peak-updates-per-s", "Peak updates per second (higher is better)"));

    private static final List<Row> DETAILS = List.of(
            new Row("bootstrap-ms", "Start of a new cluster, ms"),
            new Row("idle-rss-mib", "RSS per member, idle, MiB"),
            new Row("read-p50-ms", "Read p50, ms"),
            new Row("update-max-ms", "Slowest update, ms"),
            new Row("read-max-ms", "Slowest read, ms"),
            new Row("first-list-ms", "First list, ms"),
            new Row("connect-ms", "New connection and one read, ms"),
            new Row("restart-update-errors", "Failed updates in a rolling restart"));

    private final Map<Series, List<Double>> values = new HashMap<>();

    void add(String server, String figure, double value) {
        values.computeIfAbsent(new Series(server, figure), unused -> new ArrayList<>())
                .add(value);
    }

    String toMarkdown() {
        return table("Lower is better", HEADLINE) + table("Other figures", DETAILS);
    }

    private String table(String title, List<Row> rows) {
        List<List<String>> lines = new ArrayList<>();
        for (Row row : rows) {
            Series etcd = new Series(ETCD, row.figure());
            Series metastore = new Series(METASTORE, row.figure());
            if (values.containsKey(etcd) || values.containsKey(metastore)) {
                double ratio = spread(metastore).median() / spread(etcd).median();
                lines.add(List.of(
                        row.label(),
                        Numbers.text(spread(etcd)),
                        Numbers.text(spread(metastore)),
                        Double.isFinite(ratio) ? Numbers.text(ratio) : "-"));
            }
        }
        return lines.isEmpty()
                ? ""
                : "\n" + Markdown.table(List.of(title, "etcd", "MetaStore", "MetaStore / etcd"), lines);
    }

    private Spread spread(Series series) {
        return Spread.of(values.getOrDefault(series, List.of(Double.NaN)));
    }
}
