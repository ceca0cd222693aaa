package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import java.util.ArrayList;
import java.util.List;

/** A table for one scenario. Each line shows a figure for both servers, their ratio and the published result. */
final class MeasureTable {
    static final List<String> COLUMNS =
            List.of("", "MetaStore", "etcd", "MetaStore / etcd", "best published (Go): memory / RocksDB");

    private static final String NONE = "–";

    private final Recording recording;
    private final String row;
    private final List<List<String>> lines = new ArrayList<>();

    MeasureTable(Recording recording, String row) {
        this.recording = recording;
        this.row = row;
    }

    MeasureTable line(String label, Figure figure) {
        return line(label, figure, NONE);
    }

    MeasureTable line(String label, Figure figure, String published) {
        lines.add(cells(recording, row, label, figure, published));
        return this;
    }

    /** Adds the lines for latency and resource usage. */
    MeasureTable latencyAndCost(String publishedMean) {
        return line("Average latency, ms", Figure.MEAN_MICROS.times(1e-3), publishedMean)
                .line("P50, ms", Figure.P50_MICROS.times(1e-3))
                .line("P99, ms", Figure.P99_MICROS.times(1e-3))
                .line("P99.9, ms", Figure.P999_MICROS.times(1e-3))
                .cost();
    }

    MeasureTable cost() {
        return line("Server CPU per operation, µs", Figure.SERVER_CPU_MICROS)
                .line("Written to disk per operation, bytes", Figure.WRITTEN_BYTES_PER_OPERATION)
                .line("Disk flushes per operation", Figure.FLUSHES_PER_OPERATION)
                .line("Resident memory afterwards, MiB", Figure.RESIDENT_MIB);
    }

    String toMarkdown() {
        return Markdown.table(COLUMNS, lines);
    }

    /** Returns one cell for each of the {@link #COLUMNS}. */
    static List<String> cells(Recording recording, String row, String label, Figure figure, String published) {
        return List.of(
                label,
                cell(recording, row, Recording.OURS, figure),
                cell(recording, row, Recording.ETCD, figure),
                recording.ratio(row, figure).map(Numbers::text).orElse(NONE),
                published);
    }

    /** Formats the figure, or the reason why it is missing. */
    static String cell(Recording recording, String row, String server, Figure figure) {
        return recording
                .spread(row, server, figure)
                .map((Spread spread) -> Numbers.text(spread))
                .orElseGet(() -> "not measured: " + recording.missingReason(row, server));
    }
}
