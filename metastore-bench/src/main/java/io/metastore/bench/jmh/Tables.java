package io.metastore.bench.jmh;

import io.metastore.bench.figures.Figures;
import io.metastore.bench.figures.Spread;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.RunResult;

/** The three micro-benchmark tables of the performance report, in Markdown. A scenario is named after its benchmark. */
public record Tables(Figures figures) {
    /** Selects the benchmarks of the tables. */
    static final String BENCHMARKS = "\\.(Kv|Watch|Lease|ValueSize)Benchmark\\.";

    private static final String RATE = "per-s";
    private static final String LATENCY = "mean-ms";

    /** Adds each measured iteration as a round. */
    static void record(RunResult run, String server, Figures figures) {
        BenchmarkParams benchmark = run.getParams();
        String size = benchmark.getParam("valueBytes");
        String scenario = benchmark.getBenchmark().replaceFirst(".*\\.jmh\\.", "") + (size == null ? "" : "-" + size);
        for (IterationResult iteration : run.getAggregatedResult().getIterationResults()) {
            Map<String, Double> round = new HashMap<>();
            double perSecond = iteration.getPrimaryResult().getScore();
            round.put(RATE, perSecond);
            round.put(LATENCY, benchmark.getThreads() * 1e3 / perSecond);
            iteration.getSecondaryResults().forEach((name, result) -> round.put(name, result.getScore()));
            figures.add(server, scenario, round);
        }
    }

    public String core() {
        StringBuilder table = header("Operation", "Latency (ms)", "Memory (B/op)", "Allocs (per op)");
        List.of(
                        Map.entry("PUT", "KvBenchmark.put"),
                        Map.entry("GET", "KvBenchmark.get"),
                        Map.entry("DELETE", "KvBenchmark.delete"),
                        Map.entry("RANGE", "KvBenchmark.range"),
                        Map.entry("TXN", "KvBenchmark.txn"),
                        Map.entry("WATCH", "WatchBenchmark.roundTrip"),
                        Map.entry("LEASE", "LeaseBenchmark.cycle"))
                .forEach(row -> addRows(
                        table,
                        row.getKey(),
                        row.getValue(),
                        server -> List.of(
                                median(server, row.getValue(), LATENCY),
                                median(server, row.getValue(), Cost.BYTES),
                                median(server, row.getValue(), Cost.OBJECTS))));
        return table.toString();
    }

    public String parallel() {
        StringBuilder table = header("Operation", "Speedup vs Sequential");
        addParallel(table, "PUT (parallel)", "KvBenchmark.put");
        addParallel(table, "GET (parallel)", "KvBenchmark.get");
        return table.toString();
    }

    private void addParallel(StringBuilder table, String label, String sequential) {
        addRows(
                table,
                label,
                sequential + "Parallel",
                server -> List.of(Spread.text(
                        figures.spread(server, sequential + "Parallel", RATE).median()
                                / figures.spread(server, sequential, RATE).median())));
    }

    public String valueSizes() {
        StringBuilder table = header("Value Size");
        addRows(table, "100B PUT", "ValueSizeBenchmark.put-100", _ -> List.of());
        addRows(table, "100B GET", "ValueSizeBenchmark.get-100", _ -> List.of());
        addRows(table, "1MB PUT", "ValueSizeBenchmark.put-1048576", _ -> List.of());
        addRows(table, "1MB GET", "ValueSizeBenchmark.get-1048576", _ -> List.of());
        return table.toString();
    }

    private StringBuilder header(String first, String... last) {
        StringBuilder text = new StringBuilder("| " + first + " | Server | Throughput (ops/sec) |");
        text.append(figures.hasEtcd() ? " Ratio |" : "").append(" Server CPU (µs/op) |");
        List.of(last).forEach(column -> text.append(' ').append(column).append(" |"));
        return text.append("\n|")
                .repeat(" --- |", (figures.hasEtcd() ? 5 : 4) + last.length)
                .append('\n');
    }

    private void addRows(StringBuilder table, String label, String scenario, Function<String, List<String>> last) {
        for (String server : figures.rounds().keySet()) {
            boolean isEtcd = server.equals(Figures.ETCD);
            table.append("| %s | %s | %s |"
                    .formatted(
                            isEtcd ? "" : label,
                            server,
                            figures.spread(server, scenario, RATE).text()));
            if (figures.hasEtcd()) {
                table.append(isEtcd ? " |" : " " + figures.ratioText(scenario, RATE) + " |");
            }
            table.append(' ').append(median(server, scenario, Cost.CPU)).append(" |");
            last.apply(server).forEach(cell -> table.append(' ').append(cell).append(" |"));
            table.append('\n');
        }
    }

    private String median(String server, String scenario, String figure) {
        return Spread.text(figures.spread(server, scenario, figure).median());
    }
}
