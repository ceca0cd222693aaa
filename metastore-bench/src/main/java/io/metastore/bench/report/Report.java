package io.metastore.bench.report;

import freemarker.template.Configuration;
import freemarker.template.TemplateException;
import freemarker.template.TemplateExceptionHandler;
import io.metastore.bench.figures.Figures;
import io.metastore.bench.figures.Spread;
import io.metastore.bench.jmh.Tables;
import io.metastore.bench.workload.Comparison;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.Collectors;

/** Writes the page and its charts. The template calls the public methods. */
public final class Report {
    private static final int BUSIEST_THREADS = 4;

    private final Figures figures;
    private final Path page;

    Report(Figures figures, Path page) {
        this.figures = figures;
        this.page = page.toAbsolutePath();
    }

    /** Returns the folder beside the page for its charts and figures. */
    static Path folder(Path page) {
        return page.resolveSibling(page.getFileName().toString().replaceFirst("\\.md$", ""));
    }

    void write() throws IOException, TemplateException {
        Path folder = Files.createDirectories(folder(page));
        figures.write(folder.resolve("figures.json"));
        SequencedMap<String, String> tests = new LinkedHashMap<>();
        tests.put("Large-scale load (pairs)", "W1");
        tests.put("The same through jetcd", "W1-jetcd");
        tests.put("Sustained load (fixed rate)", "W2");
        tests.put("Mixed workload", "W3");
        tests.put("The same on three members", "W3-three");
        tests.put("Watches (puts)", "W4");
        tests.put("Transactions", "W5");
        Files.writeString(
                folder.resolve("throughput.svg"),
                new BarChart("Operations per second (more is better)", "per-s", tests).svg(figures));
        Files.writeString(
                folder.resolve("cpu.svg"),
                new BarChart("Server CPU per operation, µs (less is better)", "cpu-us-per-op", tests).svg(figures));

        Configuration templates = new Configuration(Configuration.VERSION_2_3_35);
        templates.setClassForTemplateLoading(Report.class, "");
        templates.setDefaultEncoding("UTF-8");
        templates.setTemplateExceptionHandler(TemplateExceptionHandler.RETHROW_HANDLER);
        StringWriter text = new StringWriter();
        Map<String, Object> model = Map.of(
                "report", this,
                "tables", new Tables(figures),
                "facts", figures.conditions(),
                "failures", figures.failures(),
                "etcd", figures.hasEtcd(),
                "folder", folder.getFileName().toString());
        templates.getTemplate("performance-report.ftl").process(model, text);
        Files.writeString(page, text.toString());
    }

    /** Returns the cells of a table row: MetaStore's figure, and etcd's and the ratio if etcd was measured. */
    public String cells(String scenario, String figure) {
        String ours = figures.spread(Figures.METASTORE, scenario, figure).text();
        String theirs = figures.spread(Figures.ETCD, scenario, figure).text();
        return figures.hasEtcd() ? String.join(" | ", ours, theirs, figures.ratioText(scenario, figure)) : ours;
    }

    /** Returns the cells of one round, counted from 1: MetaStore's figure, and etcd's if etcd was measured. */
    public String round(String scenario, String figure, int round) {
        return figures.rounds().keySet().stream()
                .map(server -> figures.of(server, scenario).getOrDefault(figure, List.of()))
                .map(values -> text(round <= values.size() ? values.get(round - 1) : Double.NaN))
                .collect(Collectors.joining(" | "));
    }

    public int rounds(String scenario) {
        return figures.of(Figures.METASTORE, scenario)
                .getOrDefault("operations", List.of())
                .size();
    }

    /** Returns MetaStore's median. */
    public double ours(String scenario, String figure) {
        return figures.spread(Figures.METASTORE, scenario, figure).median();
    }

    public String text(double value) {
        return Spread.text(value);
    }

    public String ratio(String scenario, String figure) {
        return figures.ratioText(scenario, figure);
    }

    /** Lists the scenarios, given as label and name, in which all of MetaStore's rounds are on one side of etcd's. */
    public String ratios(List<List<String>> scenarios, String figure, boolean higher) {
        String list = scenarios.stream()
                .filter(row -> {
                    Spread ours = figures.spread(Figures.METASTORE, row.getLast(), figure);
                    Spread theirs = figures.spread(Figures.ETCD, row.getLast(), figure);
                    return higher ? ours.min() > theirs.max() : ours.max() < theirs.min();
                })
                .map(row -> row.getFirst() + " " + ratio(row.getLast(), figure))
                .collect(Collectors.joining(", "));
        return list.isEmpty() ? "none" : list;
    }

    /** Lists the shares of MetaStore's busiest threads. Linux truncates their names, so some have labels. */
    public String threads(String scenario, Map<String, String> labels) {
        String list = figures.of(Figures.METASTORE, scenario).keySet().stream()
                .filter(figure -> figure.startsWith(Comparison.THREAD))
                .sorted(Comparator.comparingDouble(figure -> -ours(scenario, figure)))
                .limit(BUSIEST_THREADS)
                .map(figure -> {
                    String name = figure.substring(Comparison.THREAD.length());
                    return labels.getOrDefault(name, "`" + name + "`") + " " + Math.round(ours(scenario, figure))
                            + " %";
                })
                .collect(Collectors.joining(", "));
        return list.isEmpty() ? text(Double.NaN) : list;
    }
}
