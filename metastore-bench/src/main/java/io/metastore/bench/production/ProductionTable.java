package io.metastore.bench.production;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.measure.Template;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Renders the medians, ranges and ratios of the figures that a template names. */
record ProductionTable(Samples samples) {
    static final String ETCD = "etcd";
    static final String METASTORE = "metastore";
    static final String BASELINE = "baseline";
    private static final int HEADER_LINES = 2;

    String toMarkdown(String template) {
        String tables = Template.render(getClass(), template, (name, words) -> switch (name) {
            case "header" -> header(words.get(0));
            case "cells" -> cells(words.get(0));
            default -> throw new IllegalArgumentException("unknown value " + name);
        });
        return Stream.of(tables.split("\n\n", -1))
                .filter(table -> table.lines().count() > HEADER_LINES)
                .map(table -> "\n" + table.strip() + "\n")
                .collect(Collectors.joining());
    }

    private String header(String title) {
        List<String> columns = new ArrayList<>(List.of(title, "etcd", "MetaStore", "MetaStore / etcd"));
        if (samples.servers().contains(BASELINE)) {
            columns.addAll(List.of("Baseline", "MetaStore / baseline"));
        }
        return Markdown.table(columns, List.of()).strip();
    }

    /** Returns null if no server has the figure. */
    private @Nullable String cells(String figure) {
        if (!samples.names().contains(figure)) {
            return null;
        }
        Spread metastore = samples.spread(METASTORE, figure);
        Spread etcd = samples.spread(ETCD, figure);
        Spread baseline = samples.spread(BASELINE, figure);
        String cells = String.join(" | ", Numbers.text(etcd), Numbers.text(metastore), ratio(metastore, etcd));
        return samples.servers().contains(BASELINE)
                ? String.join(" | ", cells, Numbers.text(baseline), ratio(metastore, baseline))
                : cells;
    }

    private static String ratio(Spread figure, Spread reference) {
        double ratio = figure.median() / reference.median();
        return Double.isFinite(ratio) ? Numbers.text(ratio) : "-";
    }
}
