package io.metastore.bench.compare;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.scenario.Scenarios;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The compact Markdown tables of the default comparison. All take rows that are sorted worst first. */
final class SummaryTables {
    private SummaryTables() {}

    static boolean covers(WindowRow row) {
        return row.id().startsWith(Scenarios.APPLICATION) || row.id().startsWith(Scenarios.SWEEP);
    }

    static String of(List<WindowRow> rows) {
        return rows.isEmpty() ? "" : ranking(rows) + applications(rows) + sweep(rows);
    }

    private static String ranking(List<WindowRow> rows) {
        String baseline = rows.get(0).names().first();
        List<String> columns = List.of(
                "row",
                "ratio (min..max)",
                baseline + " ops/s",
                "MetaStore ops/s",
                baseline + " CPU us/op",
                "MetaStore CPU us/op",
                "client CPU us/op");
        List<List<String>> lines = rows.stream()
                .map(row -> List.of(
                        row.id(),
                        ratio(row),
                        Numbers.text(row.first(LoadResult.PER_SECOND)),
                        Numbers.text(row.second(LoadResult.PER_SECOND)),
                        Numbers.text(row.first(LoadResult.SERVER_CPU)),
                        Numbers.text(row.second(LoadResult.SERVER_CPU)),
                        Numbers.text(row.second(LoadResult.CLIENT_CPU))))
                .toList();
        return String.format(
                Locale.ROOT,
                "\n### All rows, worst first\n\n%d of %d rows have a median below 1.0; %d are below 1.0 in every sample.\n\n%s",
                rows.stream().filter(row -> row.ratio().median() < 1).count(),
                rows.size(),
                rows.stream().filter(row -> row.ratio().max() < 1).count(),
                Markdown.table(columns, lines));
    }

    private static String applications(List<WindowRow> rows) {
        List<List<String>> lines = new ArrayList<>();
        pivot(rows, Scenarios.APPLICATION).forEach((name, clients) -> {
            WindowRow jetcd = clients.get("jetcd");
            WindowRow own = clients.get("own");
            lines.add(List.of(
                    name,
                    ratio(jetcd),
                    ratio(own),
                    both(jetcd, LoadResult.PER_SECOND),
                    both(jetcd, LoadResult.SERVER_CPU)));
        });
        String sides = " (jetcd), " + rows.get(0).names().first() + " / MetaStore";
        return section(
                "Scenarios",
                List.of("scenario", "ratio, jetcd", "ratio, own client", "ops/s" + sides, "server CPU us/op" + sides),
                lines);
    }

    private static String sweep(List<WindowRow> rows) {
        List<List<String>> lines = new ArrayList<>();
        pivot(rows, Scenarios.SWEEP)
                .forEach((name, sizes) -> lines.add(
                        List.of(name, ratio(sizes.get("100B")), ratio(sizes.get("4KB")), ratio(sizes.get("64KB")))));
        return section("Sweep", List.of("option/state", "100 B", "4 KB", "64 KB"), lines);
    }

    /** Groups the rows whose ID has the prefix: first by the ID without its last segment, then by that segment. */
    private static Map<String, Map<String, WindowRow>> pivot(List<WindowRow> rows, String prefix) {
        Map<String, Map<String, WindowRow>> lines = new LinkedHashMap<>();
        for (WindowRow row : rows) {
            if (row.id().startsWith(prefix)) {
                int slash = row.id().lastIndexOf('/');
                lines.computeIfAbsent(row.id().substring(prefix.length(), slash), unused -> new HashMap<>())
                        .put(row.id().substring(slash + 1), row);
            }
        }
        return lines;
    }

    private static String section(String title, List<String> columns, List<List<String>> lines) {
        return lines.isEmpty() ? "" : "\n### " + title + "\n\n" + Markdown.table(columns, lines);
    }

    static String ratio(@Nullable WindowRow row) {
        return row == null ? "-" : Numbers.text(row.ratio()) + (row.disturbed() ? " ~" : "");
    }

    static String both(@Nullable WindowRow row, String figure) {
        return row == null ? "-" : Numbers.text(row.first(figure)) + " / " + Numbers.text(row.second(figure));
    }
}
