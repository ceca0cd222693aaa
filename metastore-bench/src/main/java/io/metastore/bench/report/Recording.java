package io.metastore.bench.report;

import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Profile;
import io.metastore.bench.scenario.ReportScenarios;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The raw results of a report, stored as JSON. The report can be rendered again from them. */
final class Recording {
    static final String OURS = "metastore";
    static final String ETCD = "etcd";
    /** The time budget per row for further rounds. */
    static final String REPEAT_SECONDS = "repeat_seconds";

    /** The number of runs that contributed rows. */
    static final String PIECES = "pieces";
    /** The number of rows that the resource figures cover. */
    static final String RESOURCE_ROWS = "resource_rows";

    /** If etcd's fastest round of a row exceeds its slowest by more than this factor, the machine was disturbed. */
    static final int DISTURBANCE_FACTOR = 3;

    private static final long FORMAT = 1;

    /** A row and its ratio. */
    record Comparison(String row, Spread ratio) {
        String text() {
            return "`%s` %s".formatted(row, Numbers.text(ratio));
        }
    }

    private final Map<String, Object> all;

    private Recording(Map<String, Object> all) {
        this.all = all;
    }

    static Recording begin(Profile profile, List<String> servers, Map<String, Object> environment) {
        Map<String, Object> all = new LinkedHashMap<>();
        all.put("format", FORMAT);
        all.put("profile", profile.name());
        all.put("warm_up_seconds", profile.warmupSeconds());
        all.put("contenders", servers);
        all.put("environment", environment);
        all.put("rows", new LinkedHashMap<String, Object>());
        all.put("resources", new LinkedHashMap<String, Object>());
        return new Recording(all);
    }

    /** Parses the output of {@link #toJson}. Throws an IllegalArgumentException for any other format. */
    static Recording read(String json) {
        Map<String, Object> all = Json.readObject(json);
        if (!Long.valueOf(FORMAT).equals(all.get("format")) || !(all.get("rows") instanceof Map<?, ?>)) {
            throw new IllegalArgumentException("not a recording of format " + FORMAT);
        }
        return new Recording(all);
    }

    String toJson() {
        return Json.write(all);
    }

    // Updates

    void command(String row, String command) {
        row(row).put("command", command);
    }

    /** Returns a view through which rounds can be added to the row. */
    Samples samples(String row) {
        return new Samples(row(row));
    }

    /** Records a failure of the action. It ends the row on that server, so that only adjacent runs are ever paired. */
    void attempt(String row, String server, Path dataDir, Runnable action) {
        try {
            if (failure(row, server).isEmpty()) {
                action.run();
            }
        } catch (IllegalStateException e) {
            // The message can quote the server's log, which names its data directory.
            fail(row, server, String.valueOf(e.getMessage()).replace(dataDir + "/", ""));
        }
    }

    void fail(String row, String server, String reason) {
        row(row).put("why-" + server, reason);
    }

    /** Drops the row's rounds before it is measured again. A failure stays on record. */
    void reset(String row) {
        row(row).remove("why");
        for (String server : List.of(OURS, ETCD)) {
            failure(row, server).ifPresent(reason -> row(row).put("earlier-" + server, reason));
            row(row).remove("why-" + server);
            row(row).remove(server);
        }
    }

    void skip(String row, String reason) {
        row(row).put("why", reason);
    }

    void put(String key, Object value) {
        all.put(key, value);
    }

    void environment(String name, String value) {
        child(all, "environment").put(name, value);
    }

    void putResources(String server, String when, Map<String, Object> resources) {
        child(child(all, "resources"), server).put(when, resources);
    }

    // Queries

    static String title(String server) {
        return server.equals(OURS) ? "MetaStore" : server;
    }

    String profile() {
        return String.valueOf(all.get("profile"));
    }

    boolean has(String server) {
        return all.get("contenders") instanceof List<?> names && names.contains(server);
    }

    /** A fact about the machine or the run; "unknown" if it was not recorded. */
    String fact(String name) {
        return Objects.toString(child(all, "environment").get(name), "unknown");
    }

    /** Returns the MetaStore version and the etcd version that it is compatible with. */
    String version() {
        return "%s (etcd API %s)".formatted(fact("release"), fact("metastore").replace("etcd Version: ", ""));
    }

    Optional<Object> object(String name) {
        return Optional.ofNullable(all.get(name));
    }

    /** Returns 0 if the number was not recorded. */
    long number(String name) {
        return all.get(name) instanceof Number number ? number.longValue() : 0;
    }

    boolean isMeasured(String row) {
        return !runs(row, OURS).isEmpty() && !hasFailed(row);
    }

    boolean isComplete() {
        return rows().stream().noneMatch(row -> hasFailed(row) || row(row).containsKey("why"));
    }

    Optional<String> earlierFailure(String row, String server) {
        return Optional.ofNullable(row(row).get("earlier-" + server)).map(Object::toString);
    }

    List<String> rows() {
        return List.copyOf(child(all, "rows").keySet());
    }

    Optional<String> command(String row) {
        return Optional.ofNullable(row(row).get("command")).map(Object::toString);
    }

    List<Sample> runs(String row, String server) {
        return samples(row).of(server);
    }

    /** Returns the median, minimum and maximum of a figure over all runs; empty if no run has it. */
    Optional<Spread> spread(String row, String server, Figure figure) {
        return Optional.of(samples(row).spread(server, figure::in)).filter(spread -> !spread.equals(Spread.NONE));
    }

    Optional<Double> median(String row, String server, Figure figure) {
        return spread(row, server, figure).map(Spread::median);
    }

    /** Summarizes the {@link #ratios} of all rounds. */
    Optional<Spread> ratio(String row, Figure figure) {
        List<Double> ratios = ratios(row, figure);
        return ratios.isEmpty() ? Optional.empty() : Optional.of(Spread.of(ratios));
    }

    /** Returns MetaStore's figure divided by etcd's, for each round. */
    List<Double> ratios(String row, Figure figure) {
        return samples(row).ratios(OURS, ETCD, figure::in);
    }

    /** Judges by etcd's rounds alone, so that a slow round of MetaStore cannot remove a row from the summaries. */
    boolean isDisturbed(String row) {
        return spread(row, ETCD, Figure.PER_SECOND)
                .filter(rate -> rate.max() > DISTURBANCE_FACTOR * rate.min())
                .isPresent();
    }

    /** Returns the ratio of every undisturbed row that has one, except for the throughput of the fixed-rate row. */
    List<Comparison> comparisons(Figure figure) {
        return rows().stream()
                .filter(row -> !isDisturbed(row))
                .filter(row -> !(row.equals(ReportScenarios.FIXED_RATE) && figure.equals(Figure.PER_SECOND)))
                .flatMap(row -> ratio(row, figure).map(ratio -> new Comparison(row, ratio)).stream())
                .toList();
    }

    /** Returns one value for each interval of the row's last run. */
    List<Double> timeline(String row, String server, Figure figure) {
        List<Sample> runs = runs(row, server);
        Object timeline =
                runs.isEmpty() ? null : runs.get(runs.size() - 1).figures().get("timeline");
        return Json.asMaps(timeline)
                .map(interval -> figure.in(new Sample(0, interval)))
                .filter(Double::isFinite)
                .toList();
    }

    /** Returns whether the row has failed on either server. */
    boolean hasFailed(String row) {
        return failure(row, OURS).isPresent() || failure(row, ETCD).isPresent();
    }

    /** Returns the error that aborted the row on that server. Earlier rounds may have results. */
    Optional<String> failure(String row, String server) {
        return Optional.ofNullable(row(row).get("why-" + server)).map(Object::toString);
    }

    /** Returns the reason why the row has no result for that server. */
    String missingReason(String row, String server) {
        if (!has(server)) {
            return server.equals(ETCD) ? "no etcd was given" : "no " + server + " was measured";
        }
        Object reason = row(row).getOrDefault("why-" + server, row(row).get("why"));
        return reason == null ? "this run did not record it" : reason.toString();
    }

    Optional<Double> resource(String server, String when, Figure figure) {
        Sample usage = new Sample(0, child(child(child(all, "resources"), server), when));
        return Optional.of(figure.in(usage)).filter(Double::isFinite);
    }

    /** Returns a progress line for the row. */
    String line(String row) {
        StringBuilder line = new StringBuilder(row);
        for (String server : List.of(ETCD, OURS)) {
            spread(row, server, Figure.PER_SECOND)
                    .ifPresent(rate -> line.append(String.format(Locale.ROOT, " | %s %.0f/s", server, rate.median())));
            failure(row, server).ifPresent(reason -> line.append(" | %s: %s".formatted(server, reason)));
        }
        ratio(row, Figure.PER_SECOND)
                .ifPresent(ratio -> line.append(" | ratio ").append(ratio));
        return line.append(" | rounds: ").append(runs(row, OURS).size()).toString();
    }

    private Map<String, Object> row(String id) {
        return child(child(all, "rows"), id);
    }

    private static Map<String, Object> child(Map<String, Object> parent, String name) {
        return Json.asMap(parent.computeIfAbsent(name, key -> new LinkedHashMap<String, Object>()));
    }
}
