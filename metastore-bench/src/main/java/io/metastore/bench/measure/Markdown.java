package io.metastore.bench.measure;

import java.util.List;

/** Markdown tables and lists. */
public final class Markdown {
    private Markdown() {}

    public static String table(List<String> columns, List<List<String>> rows) {
        StringBuilder out = new StringBuilder();
        line(out, columns);
        line(out, columns.stream().map(column -> "---").toList());
        rows.forEach(row -> line(out, row));
        return out.toString();
    }

    private static void line(StringBuilder out, List<String> cells) {
        out.append('|');
        // A pipe or line break in an error message would end the cell.
        cells.forEach(cell -> out.append(' ')
                .append(cell.replace("|", "\\|").replaceAll("\\s+", " "))
                .append(" |"));
        out.append('\n');
    }

    public static String list(List<String> items) {
        StringBuilder out = new StringBuilder();
        items.forEach(item -> out.append("- ").append(item).append('\n'));
        return out.toString();
    }
}
