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
        cells.forEach(text -> out.append(' ').append(cell(text)).append(" |"));
        out.append('\n');
    }

    /** Escapes the pipes and line breaks of an error message, which would end a table cell. */
    public static String cell(String text) {
        return text.replace("|", "\\|").replaceAll("\\s+", " ");
    }

    public static String list(List<String> items) {
        StringBuilder out = new StringBuilder();
        items.forEach(item -> out.append("- ").append(item).append('\n'));
        return out.toString();
    }
}
