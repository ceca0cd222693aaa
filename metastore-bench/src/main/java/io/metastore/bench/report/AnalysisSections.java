package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Renders the report's analysis, its comparison with etcd, and resource usage. */
final class AnalysisSections {
    private static final int MAX_LISTED_ROWS = 12;

    private AnalysisSections() {}

    static String performance(Recording recording) {
        return "## Performance Analysis\n\n### Strengths\n\n"
                + strengths(recording)
                + "\n### Areas for Optimization\n\n"
                + areas(recording)
                + "\n---\n";
    }

    private static String strengths(Recording recording) {
        List<String> throughput = listRatios(Comparisons.rates(recording), true);
        List<String> latency = listRatios(Comparisons.of(recording, Figure.P99_MICROS), false);
        List<String> cpu = listRatios(Comparisons.of(recording, Figure.SERVER_CPU_MICROS), false);
        return "1. **Throughput**, MetaStore / etcd, where it is above 1\n"
                + nested(throughput)
                + "\n2. **Latency**, P99 of MetaStore / etcd, where it is below 1\n"
                + nested(latency)
                + "\n3. **Server CPU per operation**, MetaStore / etcd, where it is below 1\n"
                + nested(cpu);
    }

    private static String areas(Recording recording) {
        List<String> throughput = listRatios(Comparisons.rates(recording), false);
        List<String> latency = listRatios(Comparisons.of(recording, Figure.P99_MICROS), true);
        Optional<Spread> memory = recording.ratio("w2", Figure.RESIDENT_MIB);
        return "1. **Throughput**, MetaStore / etcd, where it is below 1\n"
                + nested(throughput)
                + "\n2. **Latency**, P99 of MetaStore / etcd, where it is above 1\n"
                + nested(latency)
                + "\n3. **Resident memory**, MetaStore / etcd, after the sustained load\n"
                + nested(List.of(
                        memory.map((Spread ratio) -> Numbers.text(ratio)).orElse("not measured on both servers")));
    }

    private static List<String> listRatios(List<Comparisons.Comparison> all, boolean above) {
        Comparator<Comparisons.Comparison> byRatio =
                Comparator.comparingDouble(comparison -> comparison.ratio().median());
        List<Comparisons.Comparison> chosen = all.stream()
                .filter(c -> above ? c.ratio().median() > 1 : c.ratio().median() < 1)
                .sorted(above ? byRatio.reversed() : byRatio)
                .toList();
        if (chosen.isEmpty()) {
            return List.of(all.isEmpty() ? "not measured on both servers" : "no rows");
        }
        List<String> lines = new ArrayList<>();
        lines.add(String.format(
                Locale.ROOT,
                "%d of %d rows, with the largest differences in %s",
                chosen.size(),
                all.size(),
                String.join(
                        ", ",
                        chosen.stream()
                                .limit(MAX_LISTED_ROWS)
                                .map(Comparisons.Comparison::text)
                                .toList())));
        return lines;
    }

    private static String nested(List<String> lines) {
        StringBuilder out = new StringBuilder();
        lines.forEach(line -> out.append("   - ").append(line).append('\n'));
        return out.toString();
    }

    static String comparison(Recording recording) {
        List<List<String>> rows = List.of(
                comparison(
                        recording,
                        "Single-key PUT, 1 client",
                        "put",
                        Figure.PER_SECOND,
                        "~2000 ops/sec",
                        "~950 ops/sec"),
                comparison(
                        recording,
                        "Single-key PUT, 50 clients",
                        "put-clients-50",
                        Figure.PER_SECOND,
                        "~2000 ops/sec",
                        "~950 ops/sec"),
                comparison(
                        recording,
                        "Single-key GET, 1 client",
                        "get",
                        Figure.PER_SECOND,
                        "~3000 ops/sec",
                        "not published"),
                comparison(
                        recording,
                        "Single-key GET, 50 clients",
                        "get-clients-50",
                        Figure.PER_SECOND,
                        "~3000 ops/sec",
                        "not published"),
                comparison(
                        recording,
                        "Watch events/s, 100 watchers of one prefix",
                        "w4-prefix-100",
                        Figure.PER_SECOND,
                        ">1000 events/sec",
                        "not published"),
                comparison(recording, "Txn throughput", "w5", Figure.PER_SECOND, "~500 txn/sec", "not published"),
                comparison(
                        recording,
                        "P99 latency of PUT+GET pairs, ms",
                        "w1",
                        Figure.P99_MICROS.times(1e-3),
                        "<100 ms",
                        "~52 ms (mean)"));
        return """
                ## Comparison with etcd

                ### Expected Performance Profile

                The last two columns quote the report of axfor/MetaStore: its expectation for etcd, and its own result.
                The other columns were measured in this run.

                %s
                ---
                """.formatted(Markdown.table(
                List.of(
                        "Metric",
                        "etcd",
                        "MetaStore",
                        "MetaStore / etcd",
                        "etcd, as expected by axfor/MetaStore",
                        "published (Go)"),
                rows));
    }

    private static List<String> comparison(
            Recording recording, String metric, String row, Figure figure, String expected, String published) {
        return List.of(
                metric,
                MeasureTable.cell(recording, row, Recording.ETCD, figure),
                MeasureTable.cell(recording, row, Recording.OURS, figure),
                recording.ratio(row, figure).map(Numbers::text).orElse("–"),
                expected,
                published);
    }

    static String resources(Recording recording) {
        return """
                ## Resource Utilization

                These figures cover the two single-member servers over %s. MetaStore uses RocksDB here; its heap
                grows under load and shrinks when the load stops. Peak memory, GC and total CPU include the warm-up.
                Disk figures count the I/O of all processes on the device.

                ### Memory Usage
                - Initial memory (RSS after the warm-up), MiB: %s
                - Peak memory (RSS), MiB: %s
                - Memory growth (RSS change from the warm-up to the last row): %s
                - GC pressure: %s

                ### CPU Usage
                - Average CPU: %s
                - Peak CPU: %s
                - Total CPU: %s

                ### Disk I/O
                - Write throughput, MiB/s under sustained load: %s
                - Read throughput, MiB/s under sustained load: %s
                - IOPS, writes/s under sustained load: %s; flushes/s: %s

                ---
                """.formatted(
                recording
                        .object(Recording.RESOURCE_ROWS)
                        .map(rows -> rows + " consecutive rows")
                        .orElse("the whole run"),
                both(recording, c -> resource(recording, c, "before", "rss_bytes", 1 / 1048576.0)),
                both(recording, c -> resource(recording, c, "after", "peak_bytes", 1 / 1048576.0)),
                both(recording, c -> growth(recording, c)),
                both(recording, c -> collections(recording, c)),
                both(recording, c -> figure(recording, c, Figure.CORES) + " cores under sustained load"),
                both(recording, c -> peakCores(recording, c)),
                both(recording, c -> resource(recording, c, "after", "cpu_seconds", 1) + " s of CPU time"),
                both(
                        recording,
                        c -> figure(
                                recording, c, perSecond("disk_written_bytes").times(1 / 1048576.0))),
                both(
                        recording,
                        c -> figure(recording, c, perSecond("disk_read_bytes").times(1 / 1048576.0))),
                both(recording, c -> figure(recording, c, perSecond("disk_writes"))),
                both(recording, c -> figure(recording, c, perSecond("disk_flushes"))));
    }

    private interface ServerText {
        String of(String server);
    }

    private static String both(Recording recording, ServerText text) {
        return "MetaStore %s; etcd %s"
                .formatted(
                        text.of(Recording.OURS),
                        recording.has(Recording.ETCD)
                                ? text.of(Recording.ETCD)
                                : "not measured: " + recording.missingReason("", Recording.ETCD));
    }

    private static Figure perSecond(String detail) {
        return Figure.detail(detail).per(Figure.SECONDS);
    }

    private static String figure(Recording recording, String server, Figure figure) {
        return MeasureTable.cell(recording, "w2", server, figure);
    }

    private static String resource(Recording recording, String server, String when, String name, double factor) {
        return recording
                .resource(server, when, name)
                .map(value -> Numbers.text(value * factor))
                .orElse("not measured: no process statistics");
    }

    private static String growth(Recording recording, String server) {
        Optional<Double> before = recording.resource(server, "before", "rss_bytes");
        Optional<Double> after = recording.resource(server, "after", "rss_bytes");
        return before.isPresent() && after.isPresent()
                ? "%s MiB".formatted(Numbers.text((after.get() - before.get()) / 1048576))
                : "not measured: no process statistics";
    }

    private static String collections(Recording recording, String server) {
        Optional<Double> pauses = recording.resource(server, "after", "gc_pauses");
        Optional<Double> total = recording.resource(server, "after", "gc_pause_ms");
        Optional<Double> longest = recording.resource(server, "after", "gc_longest_ms");
        return pauses.isPresent() && total.isPresent() && longest.isPresent()
                ? "%s pauses totalling %s ms, the longest %s ms"
                        .formatted(Numbers.text(pauses.get()), Numbers.text(total.get()), Numbers.text(longest.get()))
                : "not measured: external server";
    }

    private static String peakCores(Recording recording, String server) {
        return Timelines.values(recording, "w2", server, "server_cores").stream()
                .max(Comparator.naturalOrder())
                .map(cores -> Numbers.text(cores) + " cores in the busiest interval of the last sustained round")
                .orElseGet(() -> "not measured: " + recording.missingReason("w2", server));
    }
}
