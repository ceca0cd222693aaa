package io.metastore.bench.measure;

import static java.util.stream.Collectors.joining;

import java.util.Collections;
import java.util.List;

/** Markdown tables and lists. */
public final class Markdown {
    private Markdown() {}

    public static String table(List<String> columns, List<List<String>> rows) {
        String header = line(columns) + line(Collections.nCopies(columns.size(), "---"));
        return header + rows.stream().map(Markdown::line).collect(joining());
    }

    private static String line(List<String> cells) {
        return cells.stream().map(Markdown::cell).collect(joining(" | ", "| ", " |\n"));
    }

    /** Escapes the pipes and line breaks of an error message, which would end a table cell. */
    public static String cell(String text) {
        return text.replace("|", "\\|").replaceAll("\\s+", " ");
    }

    public static String list(List<String> items) {
        return items.stream().map(item -> "- " + item + "\n").collect(joining());
    }
}
