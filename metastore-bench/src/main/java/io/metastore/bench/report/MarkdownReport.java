package io.metastore.bench.report;

import static io.metastore.bench.report.Recording.ETCD;
import static io.metastore.bench.report.Recording.OURS;
import static java.util.stream.Collectors.joining;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.measure.Template;
import io.metastore.bench.report.Recording.Comparison;
import io.metastore.bench.scenario.Profile;
import io.metastore.bench.scenario.ReportScenarios;
import io.metastore.bench.scenario.WorkloadScenario;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Computes the values that {@code performance-report.ftl} names. */
record MarkdownReport(Recording recording, Profile profile) {
    private static final Pattern SECONDS_OPTION = Pattern.compile("--seconds=([\\d.]+)");
    private static final int MAX_LISTED_ROWS = 12;

    static String of(Recording recording) {
        MarkdownReport report = new MarkdownReport(recording, Profile.named(recording.profile()));
        return Template.render(MarkdownReport.class, "performance-report.ftl", report::value);
    }

    /** Returns null if the recording lacks the value. */
    private @Nullable Object value(String name, List<String> arguments) {
        String first = arguments.isEmpty() ? "" : arguments.get(0);
        String second = arguments.size() < 2 ? "" : arguments.get(1);
        Object value = switch (name) {
            // The run
            case "fact" -> recording.fact(first).trim();
            case "etcdFact" -> when(recording.has(ETCD), recording.fact(first).trim());
            case "version" -> recording.version();
            case "recorded" -> recording.object(first).filter(found -> second.isEmpty() || found.equals(second));
            case "exceeds" -> when(recording.number(first) > Long.parseLong(second), recording.number(first));
            case "hasChart" ->
                Stream.of(Plot.values())
                        .filter(plot -> plot.file.equals(first) && plot.hasData(recording))
                        .findAny();
            case "jmh" -> MicroBenchmarks.metric(recording, first, second);
            case "whyNoJmh" -> MicroBenchmarks.missingReason(recording);
            case "complete" -> when(recording.isComplete(), name);
            // The profile
            case "profileOption" -> profile.name().matches("quick|full") ? " --" + profile.name() : "";
            case "share" -> grouped(profile.share(Integer.parseInt(first)));
            case "clients" -> profile.clients();
            case "valueSizes" -> profile.valueBytes();
            case "watchers" -> profile.watchers();
            case "watcherCounts" ->
                profile.watchers().stream().map(MarkdownReport::grouped).collect(joining(" / "));
            case "fewestWatchers" -> Collections.min(profile.watchers());
            case "mostWatchers" -> Collections.max(profile.watchers());
            case "memoryArguments" -> memoryArguments(first);
            case "jmhArguments" -> String.join("' '", MicroBenchmarks.arguments(profile, Path.of("jmh.json")));
            case "targetError" -> 100 * Repetition.TARGET_ERROR;
            case "maxRounds" -> Repetition.MAX_ROUNDS;
            // One row, and a figure
            case "command" -> recording.command(first);
            case "rounds" -> recording.runs(first, OURS).size();
            case "duration" -> duration(first);
            case "worstErrors" ->
                recording.spread(first, OURS, new Figure("errors")).map(errors -> Math.round(errors.max()));
            case "median" -> recording.median(first, OURS, new Figure(second));
            case "ratio" -> recording.ratio(first, new Figure(second));
            case "compare" -> compare(first, second);
            case "point" -> compare(first, "per_second") + " | " + pair(first, "p99_us*0.001");
            // All rows
            case "rows" -> recording.rows();
            case "failedRows" ->
                recording.rows().stream().filter(this::hasFailed).count();
            case "compared" ->
                Optional.of(recording.comparisons(new Figure(first)).size()).filter(rows -> rows > 0);
            case "disturbedRows" -> disturbedRows();
            case "disturbanceFactor" -> Recording.DISTURBANCE_FACTOR;
            case "count" -> differing(first, second).size();
            case "largest" -> largest(first, second);
            case "range" -> range(recording.comparisons(new Figure(first)));
            case "ownClientRange" -> range(throughputs(false));
            case "jetcdRange" -> range(throughputs(true));
            case "briefRows" ->
                throughputs(false).stream().filter(this::isBrief).count();
            case "variation" -> variation();
            // Formats
            case "upper" -> first.toUpperCase(Locale.ROOT);
            case "grouped" -> grouped(Integer.parseInt(first));
            case "bytes" -> bytes(Integer.parseInt(first));
            case "both" -> both(first, second, arguments.subList(2, arguments.size()));
            default -> ofServer(name, first, arguments.isEmpty() ? arguments : arguments.subList(1, arguments.size()));
        };
        return value instanceof List<?> items ? items : text(value);
    }

    private Object ofServer(String name, String server, List<String> arguments) {
        String row = arguments.isEmpty() ? "" : arguments.get(0);
        return switch (name) {
            case "cells" ->
                arguments.stream()
                        .skip(1)
                        .map(figure -> cell(server, row, figure))
                        .collect(joining(" | "));
            case "spread" -> recording.spread(row, server, new Figure(arguments.get(1)));
            case "speedup" -> speedup(server, row, arguments.get(1));
            case "drift" -> drift(recording.timeline(row, server, Figure.PER_SECOND));
            case "peak" ->
                recording.timeline(row, server, new Figure(arguments.get(1))).stream()
                        .max(Comparator.naturalOrder());
            case "resource" -> recording.resource(server, arguments.get(0), new Figure(arguments.get(1)));
            case "growth" -> growth(server, new Figure(arguments.get(0)));
            case "collections" -> collections(server);
            case "whyMissing" -> recording.missingReason(row, server);
            case "failure" -> recording.failure(row, server);
            case "earlierFailure" -> recording.earlierFailure(row, server);
            default -> throw new IllegalArgumentException("unknown value " + name);
        };
    }

    private static @Nullable String text(Object value) {
        if (value instanceof Optional<?> optional) {
            return optional.isPresent() ? text(optional.get()) : null;

        } else if (value instanceof Spread spread) {
            return Numbers.text(spread);
        }
        return value instanceof Double number ? Numbers.text(number) : value.toString();
    }

    private static Optional<Object> when(boolean condition, Object value) {
        return condition ? Optional.of(value) : Optional.empty();
    }

    private static Optional<String> join(Stream<String> items, String separator) {
        return items.reduce((joined, item) -> joined + separator + item);
    }

    private static String grouped(int number) {
        return Numbers.format("%,.0f", number);
    }

    private static String bytes(int bytes) {
        return bytes >= 1 << 20 ? (bytes >> 20) + "MB" : bytes >= 1 << 10 ? (bytes >> 10) + "KB" : bytes + "B";
    }

    private String cell(String server, String row, String figure) {
        return recording
                .spread(row, server, new Figure(figure))
                .map(Numbers::text)
                .orElseGet(() -> Markdown.cell("not measured: " + recording.missingReason(row, server)));
    }

    private String pair(String row, String figure) {
        return cell(OURS, row, figure) + " | " + cell(ETCD, row, figure);
    }

    /** Returns the cells of MetaStore, etcd and their ratio. */
    private String compare(String row, String figure) {
        return pair(row, figure) + " | "
                + recording.ratio(row, new Figure(figure)).map(Numbers::text).orElse("–");
    }

    /** Formats the value of each server, which replaces the {@code %} of the pattern. */
    private String both(String pattern, String name, List<String> arguments) {
        return Stream.of(OURS, ETCD)
                .map(server -> Recording.title(server) + " "
                        + Optional.ofNullable(text(ofServer(name, server, arguments)))
                                .map(value -> pattern.replace("%", value))
                                .orElseGet(() -> "not measured: " + recording.missingReason("", server)))
                .collect(joining("; "));
    }

    private Optional<String> memoryArguments(String row) {
        return ReportScenarios.ofMemoryEngine(profile).stream()
                .filter(scenario -> scenario.id().equals(row))
                .map(WorkloadScenario::arguments)
                .findFirst();
    }

    /** Reads the duration from a recorded command, because the profile may have changed since the recording. */
    private Optional<String> duration(String rowPrefix) {
        return recording.rows().stream()
                .filter(row -> row.startsWith(rowPrefix) && !usesJetcd(row))
                .flatMap(this::seconds)
                .map(seconds -> seconds + " seconds per round")
                .findFirst();
    }

    /** Empty for a row that runs a fixed number of operations. */
    private Stream<String> seconds(String row) {
        return SECONDS_OPTION
                .matcher(recording.command(row).orElse(""))
                .results()
                .map(option -> option.group(1));
    }

    private boolean isBrief(Comparison comparison) {
        return seconds(comparison.row()).anyMatch(seconds -> Double.parseDouble(seconds) <= 1);
    }

    private static boolean usesJetcd(String row) {
        return row.endsWith("-jetcd");
    }

    private boolean hasFailed(String row) {
        return recording.command(row).isPresent()
                && (recording.runs(row, OURS).isEmpty()
                        || recording.failure(row, OURS).isPresent());
    }

    /** Returns the rows whose ratio is "above" or "below" 1, the largest difference first. */
    private List<Comparison> differing(String figure, String side) {
        int sign = side.equals("above") ? 1 : -1;
        return recording.comparisons(new Figure(figure)).stream()
                .filter(row -> sign * row.ratio().median() > sign)
                .sorted(Comparator.comparingDouble(row -> -sign * row.ratio().median()))
                .toList();
    }

    private Optional<String> largest(String figure, String side) {
        return join(differing(figure, side).stream().limit(MAX_LISTED_ROWS).map(Comparison::text), ", ");
    }

    /** Lists the rows that the summaries omit, with their throughput ratios. */
    private Optional<String> disturbedRows() {
        Stream<String> rows = recording.rows().stream()
                .filter(recording::isDisturbed)
                .flatMap(row -> recording.ratio(row, Figure.PER_SECOND).stream()
                        .map(ratio -> new Comparison(row, ratio).text()));
        return join(rows, ", ");
    }

    private List<Comparison> throughputs(boolean throughJetcd) {
        return recording.comparisons(Figure.PER_SECOND).stream()
                .filter(comparison -> usesJetcd(comparison.row()) == throughJetcd)
                .toList();
    }

    /** Summarizes the median ratios of the rows; empty if there is no row. */
    private static Optional<Object> range(List<Comparison> rows) {
        List<Double> ratios = rows.stream().map(row -> row.ratio().median()).toList();
        Spread spread = Spread.of(ratios);
        return when(
                !rows.isEmpty(),
                "%s to %s times etcd's, with a median of %s, and higher in %s of %s rows"
                        .formatted(
                                Numbers.text(spread.min()),
                                Numbers.text(spread.max()),
                                Numbers.text(spread.median()),
                                ratios.stream().filter(ratio -> ratio > 1).count(),
                                rows.size()));
    }

    /** Returns a table row for each number of rounds, with the range of the throughput ratios. */
    private Optional<String> variation() {
        Map<Integer, List<Double>> widths = new TreeMap<>();
        for (String row : recording.rows()) {
            List<Double> ratios = recording.ratios(row, Figure.PER_SECOND);
            if (row.equals(ReportScenarios.FIXED_RATE) && ratios.size() > 1) {
                continue; // Its throughput cannot vary.
            }
            Spread ratio = Spread.of(ratios);
            widths.computeIfAbsent(ratios.size(), rounds -> new ArrayList<>())
                    .add(100 * (ratio.max() - ratio.min()) / ratio.median());
        }
        widths.remove(0);
        Stream<String> lines = widths.entrySet().stream()
                .map(rows -> "| %s | %s | %s |"
                        .formatted(
                                rows.getKey(),
                                rows.getValue().size(),
                                Numbers.text(rows.getKey() == 1 ? Spread.NONE : Spread.of(rows.getValue()))));
        return join(lines, "\n");
    }

    private Optional<Double> speedup(String server, String row, String sequential) {
        return recording
                .median(sequential, server, Figure.PER_SECOND)
                .filter(base -> base > 0)
                .flatMap(
                        base -> recording.median(row, server, Figure.PER_SECOND).map(rate -> rate / base));
    }

    /** Compares the throughput in the last third of a round with that in the first third. */
    private static Optional<Object> drift(List<Double> rates) {
        int third = rates.size() / 3;
        double first = Spread.of(rates.subList(0, third)).median();
        double last =
                Spread.of(rates.subList(rates.size() - third, rates.size())).median();
        return when(third >= 2, first == 0 ? 0 : last / first);
    }

    private Optional<Double> growth(String server, Figure figure) {
        return recording
                .resource(server, "before", figure)
                .flatMap(before -> recording.resource(server, "after", figure).map(after -> after - before));
    }

    private Optional<String> collections(String server) {
        Object[] figures = Stream.of("gc_pauses", "gc_pause_ms", "gc_longest_ms")
                .flatMap(name -> recording.resource(server, "after", new Figure(name)).stream())
                .map(Numbers::text)
                .toArray();
        return figures.length == 3
                ? Optional.of("%s pauses totalling %s ms, the longest %s ms".formatted(figures))
                : Optional.empty();
    }
}
