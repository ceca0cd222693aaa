package io.metastore.bench.production;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.measure.Spread;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Renders the medians, ranges and ratios of the driver's figures. */
record ProductionTable(Samples samples) {
    static final String ETCD = "etcd";
    static final String METASTORE = "metastore";
    static final String BASELINE = "baseline";

    private record Row(String figure, String label) {}

    private static final List<Row> HEADLINE = List.of(
            new Row("update-p50-ms", "Update p50, ms"),
            new Row("update-p99-ms", "Update p99, ms"),
            new Row("read-p99-ms", "Read p99, ms"),
            new Row("steady-millicores", "CPU per member, steady, millicores"),
            new Row("idle-millicores", "CPU per member, idle, millicores"),
            new Row("steady-rss-mib", "RSS per member, steady, MiB"),
            new Row("load-ms", "Loading the objects, ms"),
            new Row("next-lists-ms", "List of all objects, ms"),
            new Row("restart-ms", "Restart of a member, ms"),
            new Row("restart-update-p99-ms", "Update p99 in a rolling restart, ms"),
            new Row("failover-ms", "Outage after the leader is killed, ms"),
            new Row("peak-updates-per-s", "Peak updates per second (higher is better)"));

    private static final List<Row> WARMING = List.of(
            new Row("first-calls-per-s", "Calls in the first second of load (higher is better)"),
            new Row("age-millicores", "CPU per member during the warm-up, millicores"),
            new Row("age-update-p99-ms", "Update p99 during the warm-up, ms"),
            new Row("age-read-p99-ms", "Read p99 during the warm-up, ms"));

    private static final List<Row> WARM = List.of(
            new Row("warm-update-p50-ms", "Update p50, warm, ms"),
            new Row("warm-update-p99-ms", "Update p99, warm, ms"),
            new Row("warm-read-p50-ms", "Read p50, warm, ms"),
            new Row("warm-read-p99-ms", "Read p99, warm, ms"),
            new Row("warm-millicores", "CPU per member, warm, millicores"),
            new Row("warm-rss-mib", "RSS per member, warm, MiB"));

    private static final List<Row> DETAILS = List.of(
            new Row("bootstrap-ms", "Start of a new cluster, ms"),
            new Row("idle-rss-mib", "RSS per member, idle, MiB"),
            new Row("read-p50-ms", "Read p50, ms"),
            new Row("update-p999-ms", "Update p99.9, ms"),
            new Row("read-p999-ms", "Read p99.9, ms"),
            new Row("update-max-ms", "Slowest update, ms"),
            new Row("read-max-ms", "Slowest read, ms"),
            new Row("first-list-ms", "First list, ms"),
            new Row("connect-ms", "New connection and one read, ms"),
            new Row("restart-update-errors", "Failed updates in a rolling restart"));

    private static final List<Row> ELECTIONS = Stream.of(
                    calls("leader-kill", "leader-kill"),
                    calls("leader-freeze", "leader-freeze"),
                    calls("leader-stop", "leader-stop"),
                    calls("leader-stop-balanced", "leader-stop, clients of all members"),
                    calls("move-leader", "move-leader"))
            .flatMap(List::stream)
            .toList();

    private static final List<Row> NEIGHBOURS = Stream.of(
                    beside("scans", true),
                    beside("lists", true),
                    beside("writes", true),
                    beside("reconnect", false),
                    beside("snapshot", false),
                    beside("revoke", false),
                    beside("delete", false))
            .flatMap(List::stream)
            .toList();

    private static final List<Row> OVERLOAD = List.of(
            new Row("overload-peak-per-s", "Peak updates per second (higher is better)"),
            new Row("overload-offered-percent", "Offered load, % of the peak"),
            new Row("overload-goodput-percent", "Updates within their deadline, % of the peak (higher is better)"),
            new Row("overload-leases-lost", "Leases lost"),
            new Row("overload-elections", "Elections"),
            new Row("overload-after-update-p99-ms", "Update p99 5 s afterwards, ms"),
            new Row("overload-after-read-p99-ms", "Read p99 5 s afterwards, ms"),
            new Row("overload-after-errors", "Failed requests 5 s afterwards"));

    private static final List<Row> LARGE = Stream.of(
                    bulk("fill"),
                    List.of(
                            new Row("footprint-disk-mib", "Disk per member, MiB"),
                            new Row("footprint-anonymous-mib", "Anonymous memory per member, MiB"),
                            new Row("footprint-rss-mib", "RSS per member, MiB")),
                    beside("walk", false),
                    beside("keys", false),
                    beside("hash", false),
                    List.of(
                            new Row("small-compaction-ms", "Compaction of ten revisions, ms"),
                            new Row("small-compaction-read-mib", "Its reads per member, without mapped files, MiB"),
                            new Row("hash-amid-compactions-errors", "Failed hashes and backups amid compactions")),
                    beside("reboot", false),
                    bulk("churn"),
                    beside("replace", false))
            .flatMap(List::stream)
            .toList();

    private static List<Row> bulk(String phase) {
        List<Row> rows = new ArrayList<>(beside(phase, false));
        rows.add(new Row(phase + "-errors", phase + ": failed bulk writes"));
        rows.add(new Row(phase + "-write-amplification", phase + ": bytes written per byte of data"));
        return rows;
    }

    private static List<Row> calls(String figure, String label) {
        return List.of(
                new Row(figure + "-errors", label + ": failed calls"),
                new Row(figure + "-slowest-ms", label + ": slowest call of the median change, ms"),
                new Row(figure + "-max-ms", label + ": slowest call of all changes, ms"));
    }

    /** @param repeats whether the heavy client sends requests for a fixed time */
    private static List<Row> beside(String phase, boolean repeats) {
        return List.of(
                new Row(phase + "-update-p99-ms", phase + ": update p99, ms"),
                new Row(phase + "-read-p99-ms", phase + ": read p99, ms"),
                new Row(phase + "-light-errors", phase + ": failed updates and reads"),
                repeats
                        ? new Row(phase + "-per-s", phase + ": heavy requests per second (higher is better)")
                        : new Row(phase + "-ms", phase + ": duration of the heavy work, ms"));
    }

    String toMarkdown() {
        return table("Lower is better", HEADLINE)
                + table("During the warm-up", WARMING)
                + table("After the warm-up", WARM)
                + table("Other figures", DETAILS)
                + table("Leader changes", ELECTIONS)
                + table("Beside a heavy client", NEIGHBOURS)
                + table("Overload", OVERLOAD)
                + table("Large stores", LARGE);
    }

    private String table(String title, List<Row> rows) {
        int columns = samples.servers().contains(BASELINE) ? 6 : 4;
        List<List<String>> lines = new ArrayList<>();
        for (Row row : rows) {
            if (samples.names().contains(row.figure())) {
                Spread etcd = samples.spread(ETCD, row.figure());
                Spread metastore = samples.spread(METASTORE, row.figure());
                Spread baseline = samples.spread(BASELINE, row.figure());
                List<String> cells = List.of(
                        row.label(),
                        Numbers.text(etcd),
                        Numbers.text(metastore),
                        ratio(metastore, etcd),
                        Numbers.text(baseline),
                        ratio(metastore, baseline));
                lines.add(cells.subList(0, columns));
            }
        }
        List<String> header =
                List.of(title, "etcd", "MetaStore", "MetaStore / etcd", "Baseline", "MetaStore / baseline");
        return lines.isEmpty() ? "" : "\n" + Markdown.table(header.subList(0, columns), lines);
    }

    private static String ratio(Spread figure, Spread reference) {
        double ratio = figure.median() / reference.median();
        return Double.isFinite(ratio) ? Numbers.text(ratio) : "-";
    }
}
