package io.metastore.server.internal.features.diagnostics.stats;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.metastore.internal.json.JsonText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Fields and tables of numbers, booleans and strings, rendered as JSON or plain text.
 */
final class StatsReport {
    private record Table(String name, List<String> columns, List<List<Object>> rows) {}

    private final Map<String, Object> facts = new LinkedHashMap<>();
    private final List<Table> tables = new ArrayList<>();

    StatsReport fact(String name, Object value) {
        facts.put(name, value);
        return this;
    }

    StatsReport table(String name, List<String> columns, List<List<Object>> rows) {
        tables.add(new Table(name, columns, rows));
        return this;
    }

    String json() {
        Map<String, Object> members = new LinkedHashMap<>(facts);
        tables.forEach(table ->
                members.put(table.name(), Lists.transform(table.rows(), row -> object(table.columns(), row))));
        return JsonText.of(members) + "\n";
    }

    private static Map<String, Object> object(List<String> columns, List<Object> row) {
        return Maps.toMap(columns, column -> row.get(columns.indexOf(column)));
    }

    /**
     * Renders one field per line, then the tables, with numbers right-aligned.
     */
    String text() {
        StringBuilder text = new StringBuilder();
        facts.forEach(
                (name, value) -> text.append(name).append(": ").append(value).append('\n'));
        for (Table table : tables) {
            text.append('\n').append(table.name()).append('\n');
            List<List<Object>> lines = new ArrayList<>();
            lines.add(List.copyOf(table.columns()));
            lines.addAll(table.rows());
            int[] widths = IntStream.range(0, table.columns().size())
                    .map(column -> lines.stream()
                            .mapToInt(line -> line.get(column).toString().length())
                            .max()
                            .orElse(0))
                    .toArray();
            lines.forEach(line -> appendLine(text, line, widths, table.rows()));
        }
        return text.toString();
    }

    private static void appendLine(StringBuilder text, List<Object> line, int[] widths, List<List<Object>> rows) {
        StringBuilder padded = new StringBuilder();
        for (int column = 0; column < widths.length; column++) {
            boolean number = !rows.isEmpty() && rows.get(0).get(column) instanceof Number;
            padded.append(
                    ("  %" + (number ? "" : "-") + Math.max(1, widths[column]) + "s").formatted(line.get(column)));
        }
        text.append(padded.toString().stripTrailing()).append('\n');
    }
}
