package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import java.util.ArrayList;
import java.util.List;

/** Renders the results of the workloads through jetcd. */
final class JetcdSection {
    private final Recording recording;
    private final List<List<String>> lines = new ArrayList<>();

    private JetcdSection(Recording recording) {
        this.recording = recording;
    }

    static String of(Recording recording) {
        return """
                ### 8. Through jetcd

                **Test Parameters:**
                - The workloads of sections 1 to 5 through etcd's Java client, shared by blocking threads; *Test Commands* gives the durations
                - jetcd competes with the server for the same cores, so these rows also measure the client

                **Results:**

                """ + new JetcdSection(recording).table();
    }

    private String table() {
        rate("w1-jetcd", "PUT+GET pairs/s, 50 threads", "w1");
        line("w1-jetcd", "Client CPU per pair, µs", Figure.CLIENT_CPU_MICROS, "–");
        line("w1-jetcd", "Server CPU per pair, µs", Figure.SERVER_CPU_MICROS, "–");
        rate("w2-jetcd", "PUT/s, 20 threads", "w2");
        rate("w3-jetcd", "Mixed workload, capped, op/s, 30 threads", "w3-capped");
        rate("w4-jetcd", "Events/s, 100 watchers, 1 writer thread", "w4-100");
        rate("w5-jetcd", "Transactions/s, 10 threads", "w5");
        return Markdown.table(MeasureTable.COLUMNS, lines);
    }

    /** Adds throughput and p99, beside the result that axfor/MetaStore published for the same workload. */
    private void rate(String row, String label, String published) {
        line(row, label, Figure.PER_SECOND, Headline.publishedOf(published));
        line(row, "P99, ms", Figure.P99_MICROS.times(1e-3), "–");
    }

    private void line(String row, String label, Figure figure, String published) {
        lines.add(MeasureTable.cells(recording, row, label, figure, published));
    }
}
