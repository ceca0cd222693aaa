package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Profile;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Renders the results of single operations by concurrency, value size and cluster size. */
final class BenchmarkSections {
    /** Selects the latency to report for operations that consist of several calls. */
    private static final Map<String, Figure> MEAN = Map.of(
            "delete", Figure.line("delete", "mean_us"),
            "watch", Figure.first("mean_us"));

    private static final List<String> BOTH = List.of(Recording.OURS, Recording.ETCD);

    private static final List<String> PUT_AND_GET = List.of("put", "get");
    private static final List<String> TXN_AND_LEASE = List.of("txn", "lease");

    private BenchmarkSections() {}

    static String all(Recording recording, Profile profile) {
        return "## Benchmark Results\n\n"
                + core(recording)
                + "\n"
                + parallel(recording)
                + "\n"
                + valueSizes(recording, profile)
                + "\n"
                + clients(recording, profile)
                + "\n"
                + threeMembers(recording, profile)
                + "\n---\n";
    }

    private static String core(Recording recording) {
        List<List<String>> rows = new ArrayList<>();
        for (String row : List.of("put", "get", "delete", "range", "txn", "watch", "lease")) {
            Figure mean = MEAN.getOrDefault(row, Figure.MEAN_MICROS);
            for (String server : BOTH) {
                boolean ours = server.equals(Recording.OURS);
                rows.add(List.of(
                        ours ? row.toUpperCase(Locale.ROOT) : "",
                        ResultSections.name(server),
                        MeasureTable.cell(recording, row, server, mean.inverseMicros()),
                        MeasureTable.cell(recording, row, server, mean.times(1e-3)),
                        MeasureTable.cell(recording, row, server, Figure.SERVER_CPU_MICROS),
                        ours
                                ? MicroBenchmarks.bytesPerOperation(recording, row)
                                        .map(Numbers::text)
                                        .orElseGet(() -> "not measured: " + MicroBenchmarks.missingReason(recording))
                                : "not measured: JVM only",
                        ours
                                ? MicroBenchmarks.objectsPerOperation(recording, row)
                                        .map(Numbers::text)
                                        .orElse("not measured: JMH counts bytes")
                                : "not measured: JVM only"));
            }
        }
        return """
                ### Core Operations (Sequential)

                One worker on one connection, in a closed loop. Throughput is derived from the mean latency.
                RANGE reads 100 keys. TXN creates an absent key. WATCH is the time from a put to its event on an open watch.
                LEASE grants a lease, attaches a key and revokes the lease. DELETE's server CPU includes the preceding put.
                Memory and Allocs are the bytes and objects that client and server allocate on the heap of one JVM, under JMH.

                %s""".formatted(Markdown.table(
                List.of(
                        "Operation",
                        "",
                        "Throughput (ops/sec)",
                        "Latency (ms)",
                        "Server CPU (µs/op)",
                        "Memory (B/op)",
                        "Allocs (per op)"),
                rows));
    }

    private static String parallel(Recording recording) {
        List<List<String>> rows = new ArrayList<>();
        parallelRow(recording, rows, "PUT (parallel), shared keys", "put-parallel", "put");
        parallelRow(recording, rows, "PUT (parallel), separate keys per worker", "put-disjoint", "put");
        parallelRow(recording, rows, "GET (parallel)", "get-parallel", "get");
        return """
                ### Parallel Operations

                Eight workers on four connections.

                %s""".formatted(Markdown.table(
                List.of("Operation", "", "Throughput (ops/sec)", "Speedup vs Sequential", "P99 (ms)"), rows));
    }

    private static void parallelRow(
            Recording recording, List<List<String>> rows, String title, String row, String sequential) {
        for (String server : BOTH) {
            double sequentialRate =
                    recording.median(sequential, server, Figure.PER_SECOND).orElse(0.0);
            rows.add(List.of(
                    server.equals(Recording.OURS) ? title : "",
                    ResultSections.name(server),
                    MeasureTable.cell(recording, row, server, Figure.PER_SECOND),
                    recording
                            .median(row, server, Figure.PER_SECOND)
                            .filter(rate -> sequentialRate > 0)
                            .map(rate -> Numbers.text(rate / sequentialRate))
                            .orElse("–"),
                    MeasureTable.cell(recording, row, server, Figure.P99_MICROS.times(1e-3))));
        }
    }

    private static String valueSizes(Recording recording, Profile profile) {
        List<List<String>> rows = new ArrayList<>();
        for (int bytes : profile.valueBytes()) {
            rows.add(curveRow(recording, bytes(bytes), PUT_AND_GET, "-bytes-" + bytes));
        }
        return "### Value Size Impact\n\nEight workers on four connections, with random values. Each writer has 16 keys; the readers share 16. The default request limit is 1.5 MiB.\n\n"
                + Markdown.table(curveColumns("Value Size", PUT_AND_GET), rows)
                + ResultSections.chart(recording, Charts.VALUE_SIZE, "throughput by value size");
    }

    private static String clients(Recording recording, Profile profile) {
        List<List<String>> rows = new ArrayList<>();
        List<List<String>> others = new ArrayList<>();
        for (int clients : profile.clients()) {
            String title = String.format(Locale.ROOT, "%,d", clients);
            rows.add(curveRow(recording, title, PUT_AND_GET, "-clients-" + clients));
            others.add(curveRow(recording, title, TXN_AND_LEASE, "-clients-" + clients));
        }
        return "### Clients\n\nEach client has one operation in flight. The clients use up to 50 connections. Values have 256 bytes; puts use up to 100,000 keys, and gets 1,000.\n\n"
                + Markdown.table(curveColumns("Clients", PUT_AND_GET), rows)
                + "\nTXN creates an absent key. LEASE makes three calls: grant, put and revoke.\n\n"
                + Markdown.table(curveColumns("Clients", TXN_AND_LEASE), others)
                + ResultSections.chart(recording, Charts.CLIENTS, "throughput by clients");
    }

    private static String threeMembers(Recording recording, Profile profile) {
        List<List<String>> rows = new ArrayList<>();
        List<List<String>> others = new ArrayList<>();
        for (int clients : profile.clients()) {
            String title = String.format(Locale.ROOT, "%,d", clients);
            rows.add(curveRow(recording, title, PUT_AND_GET, "-three-" + clients));
            others.add(curveRow(recording, title, List.of("txn"), "-three-" + clients));
        }
        return "### Three Members\n\nThe same loads on three-member clusters. All members and clients share this machine. Clients call the leader;"
                + " gets are linearizable. The other cluster keeps running without load.\n\n"
                + Markdown.table(curveColumns("Clients", PUT_AND_GET), rows)
                + "\n"
                + Markdown.table(curveColumns("Clients", List.of("txn")), others);
    }

    private static List<String> curveColumns(String label, List<String> operations) {
        List<String> columns = new ArrayList<>(List.of(label));
        for (String operation : operations) {
            columns.addAll(List.of(
                    operation.toUpperCase(Locale.ROOT) + " Throughput, MetaStore",
                    "etcd",
                    "ratio",
                    "P99 ms, MetaStore",
                    "etcd"));
        }
        return columns;
    }

    private static List<String> curveRow(Recording recording, String title, List<String> operations, String suffix) {
        List<String> cells = new ArrayList<>(List.of(title));
        for (String operation : operations) {
            String row = operation + suffix;
            BOTH.forEach(c -> cells.add(MeasureTable.cell(recording, row, c, Figure.PER_SECOND)));
            cells.add(recording
                    .ratio(row, Figure.PER_SECOND)
                    .map((Spread ratio) -> Numbers.text(ratio))
                    .orElse("–"));
            BOTH.forEach(c -> cells.add(MeasureTable.cell(recording, row, c, Figure.P99_MICROS.times(1e-3))));
        }
        return cells;
    }

    private static String bytes(int bytes) {
        return bytes >= 1 << 20 ? (bytes >> 20) + "MB" : bytes >= 1 << 10 ? (bytes >> 10) + "KB" : bytes + "B";
    }
}
