package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Goal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Logs the rows of a comparison as they complete, and renders them as Markdown and JSON. */
final class Report {
    private final Map<String, Object> environment;
    private final String baseline;
    private final int plannedRows;
    private final long startNanos = System.nanoTime();
    private final Set<String> completed = new HashSet<>();
    private final Map<String, WindowRow> windows = new LinkedHashMap<>();
    private final List<String> remarks = new ArrayList<>();
    private final List<MeasureRow> measures = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    Report(Map<String, Object> environment, String baseline, int plannedRows) {
        this.environment = environment;
        this.baseline = baseline;
        this.plannedRows = plannedRows;
    }

    /** Adds a row. A second row with the same ID counts as another start of the servers. */
    void add(WindowRow row) {
        windows.merge(row.id(), row, WindowRow::plus);
        progress(
                row.id(),
                "%s; %s / %s: %s ops/s, %s us CPU/op"
                        .formatted(
                                SummaryTables.ratio(row),
                                row.names().first(),
                                row.names().second(),
                                SummaryTables.both(row, LoadResult.PER_SECOND),
                                SummaryTables.both(row, LoadResult.SERVER_CPU)));
    }

    void add(MeasureRow row) {
        measures.add(row);
        progress(row.id(), String.join(" | ", row.cells().subList(1, 4)));
    }

    /** Adds a line for each figure of the samples, whose first server is the baseline. */
    void add(String id, Samples samples, Map<String, Goal> goals) {
        add(id, samples, goals, Map.of());
    }

    /** A figure that has a label in {@code ratioLabels} is followed by a line with its ratio to the baseline. */
    void add(String id, Samples samples, Map<String, Goal> goals, Map<String, String> ratioLabels) {
        String first = samples.servers().get(0);
        String ours = samples.servers().get(1);
        for (String name : samples.names()) {
            add(new MeasureRow(id, name, samples.spread(first, name), samples.spread(ours, name), goals.get(name)));
            String label = ratioLabels.get(name);
            if (label != null) {
                Spread ratio = Spread.of(samples.ratios(ours, first, sample -> sample.number(name)));
                add(new MeasureRow(id, label, Spread.of(1), ratio, goals.get(label)));
            }
        }
    }

    void remark(String text) {
        remarks.add(text);
    }

    void fail(String id, RuntimeException cause) {
        failures.add(id + ": " + cause.getMessage());
        progress(id, "FAILED: " + cause.getMessage());
    }

    private void progress(String id, String result) {
        completed.add(id);
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        ServerLauncher.progress(String.format(
                Locale.ROOT,
                "[%d/%d %d:%02d] %s: %s",
                completed.size(),
                plannedRows,
                elapsed.toMinutes(),
                elapsed.toSecondsPart(),
                id,
                result));
    }

    boolean failed() {
        return !failures.isEmpty();
    }

    String toMarkdown() {
        StringBuilder out = new StringBuilder();
        environment.forEach((key, value) ->
                out.append("- ").append(key).append(": ").append(value).append('\n'));
        if (!windows.isEmpty()) {
            out.append(
                    "\nA ratio is the second server's figure divided by the first's: the median of the alternations, or of the starts if"
                            + " there are several. ~ marks rows during which other processes used the CPU.\n");
        }
        List<WindowRow> worstFirst = windows.values().stream()
                .sorted(Comparator.comparingDouble(row -> row.ratio().median()))
                .toList();
        out.append(SummaryTables.of(
                worstFirst.stream().filter(SummaryTables::covers).toList()));
        worstFirst.stream()
                .filter(row -> !SummaryTables.covers(row))
                .collect(Collectors.groupingBy(
                        WindowRow::names,
                        LinkedHashMap::new,
                        Collectors.mapping(WindowRow::cells, Collectors.toList())))
                .forEach((names, lines) -> out.append('\n').append(Markdown.table(WindowRow.columns(names), lines)));
        if (!measures.isEmpty()) {
            out.append('\n')
                    .append(Markdown.table(
                            MeasureRow.columns(baseline),
                            measures.stream().map(MeasureRow::cells).toList()));
        }
        return out + list("Remarks", remarks) + list("Not measured", failures);
    }

    void writeJson(Path file) throws IOException {
        Map<String, Object> all = new LinkedHashMap<>();
        all.put("environment", environment);
        all.put("windows", windows.values().stream().map(WindowRow::toMap).toList());
        all.put("measures", measures.stream().map(MeasureRow::toMap).toList());
        all.put("remarks", remarks);
        all.put("failures", failures);
        Files.writeString(file, Json.write(all));
    }

    private static String list(String title, List<String> items) {
        return items.isEmpty() ? "" : "\n" + title + ":\n\n" + Markdown.list(items);
    }
}
