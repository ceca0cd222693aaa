package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import io.metastore.bench.scenario.Profile;
import io.metastore.bench.scenario.ReportScenarios;
import io.metastore.bench.scenario.WorkloadScenario;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** Renders one section for each workload. */
final class ResultSections {
    private static final Pattern SECONDS_OPTION = Pattern.compile("--seconds=([\\d.]+)");
    private static final String RULE = "\n---\n";

    private ResultSections() {}

    static String all(Recording recording, Profile profile) {
        return "## Test Results\n\n"
                + String.join(
                        RULE + "\n",
                        largeScale(recording, profile),
                        sustained(recording),
                        mixed(recording),
                        watch(recording, profile),
                        transactions(recording, profile),
                        compaction(recording, profile),
                        restart(recording),
                        JetcdSection.of(recording),
                        memoryEngine(recording, profile))
                + RULE;
    }

    private static String largeScale(Recording recording, Profile profile) {
        int pairs = profile.share(1_000);
        return section("1. Large-Scale Load Test")
                + parameters(
                        "Concurrent clients: 50, and 100 in the second table, on one connection",
                        String.format(
                                Locale.ROOT,
                                "Operations per client: %,d pairs, each a PUT of a new key followed by a GET",
                                pairs),
                        String.format(Locale.ROOT, "Total operations: %,d pairs", 50 * pairs),
                        "Operation mix: 50% PUT, 50% GET")
                + results(counts(new MeasureTable(recording, "w1"), "pairs/s", Headline.publishedOf("w1"))
                        .latencyAndCost("49.26 / 133.57"))
                + "With 100 clients:\n\n"
                + counts(new MeasureTable(recording, "w1-100"), "pairs/s", "–")
                        .latencyAndCost("–")
                        .toMarkdown()
                + chart(recording, Charts.PERCENTILES, "latency percentiles of pairs")
                + analysis(recording, "w1");
    }

    private static String sustained(Recording recording) {
        return section("2. Sustained Load Test")
                + parameters(
                        duration(recording, "w2"),
                        "Concurrent clients: 20 on one connection, each putting new keys",
                        "Target rate: none in the first table; 100 ops/sec per client in the second",
                        "Total target: 2,000 ops/sec in the second table, open loop")
                + results(counts(new MeasureTable(recording, "w2"), "PUT/s", Headline.publishedOf("w2"))
                        .latencyAndCost("–")
                        .line("Server CPU, cores", Figure.CORES)
                        .line("Garbage collection: pauses", Figure.GC_PAUSES)
                        .line("Garbage collection: share of the time, %", Figure.GC_SHARE))
                + "At 2,000 ops/sec:\n\n"
                + counts(new MeasureTable(recording, "w2-rate"), "PUT/s", "315 / none (throttled)")
                        .latencyAndCost("–")
                        .toMarkdown()
                + chart(recording, Charts.OVER_TIME, "P99 latency over time")
                + analysis(recording, "w2", drift(recording, Recording.OURS), drift(recording, Recording.ETCD));
    }

    /** Compares the throughput in the last third of a round with that in the first third. */
    private static String drift(Recording recording, String server) {
        List<Double> rates = Timelines.values(recording, "w2", server, "per_second");
        if (rates.size() < 6) {
            return "";
        }
        int third = rates.size() / 3;
        double first = Spread.of(rates.subList(0, third)).median();
        double last =
                Spread.of(rates.subList(rates.size() - third, rates.size())).median();
        return "%s: throughput in the last third of the final round, relative to its first third: %s"
                .formatted(name(server), Numbers.text(first == 0 ? 0 : last / first));
    }

    private static String mixed(Recording recording) {
        StringBuilder out = new StringBuilder(section("3. Mixed Workload Test"))
                .append(parameters(
                        duration(recording, "w3"),
                        "Concurrent clients: 30 on one connection",
                        "Workload distribution: 40% PUT, 40% GET, 10% RANGE, 10% DELETE, as shares of the clients",
                        "`exact`: as published, a range reads the whole prefix, which grows with every put: a faster server has more to read",
                        "`capped`: keys are reused, and a range reads at most 1,000 of them",
                        "`ratio`: like `capped`, but each client picks every operation at random with these shares"))
                .append("**Results:**\n");
        for (String mode : List.of("exact", "capped", "ratio")) {
            String row = "w3-" + mode;
            MeasureTable table = new MeasureTable(recording, row).line("Total operations", Figure.COUNT);
            for (String kind : List.of("put", "get", "delete", "range")) {
                table.line(kind.toUpperCase(Locale.ROOT) + ", /s", Figure.line(kind, "per_second"));
            }
            for (String kind : List.of("put", "get", "delete", "range")) {
                table.line(
                        kind.toUpperCase(Locale.ROOT) + ", P99 ms",
                        Figure.line(kind, "p99_us").times(1e-3));
            }
            table.line("Errors", Figure.ERRORS)
                    .line("Throughput, op/s", Figure.PER_SECOND, Headline.publishedOf(row))
                    .cost();
            out.append("\n`").append(mode).append("`:\n\n").append(table.toMarkdown());
        }
        return out
                + analysis(
                        recording,
                        "w3-capped",
                        "In the published result (Go), about 96 % of the operations were GETs from a local map");
    }

    private static String watch(Recording recording, Profile profile) {
        StringBuilder out = new StringBuilder(section("4. Watch Scalability Test"))
                .append(parameters(
                        "Number of watchers: %s; on separate keys or on one shared prefix"
                                .formatted(String.join(
                                        " / ",
                                        profile.watchers().stream()
                                                .map(count -> Numbers.format("%,.0f", count))
                                                .toList())),
                        "Events per watcher: puts cycle through the keys, and a prefix watcher receives all of them; there is one writer, except in the last table",
                        "Total events: see the tables; all must arrive once and in order, or the row fails"))
                .append("**Results:**\n");
        for (int watchers : profile.watchers()) {
            out.append(watchTable(
                    recording,
                    "w4-" + watchers,
                    String.format(Locale.ROOT, "%,d watchers on separate keys", watchers)));
            out.append(watchTable(
                    recording,
                    "w4-prefix-" + watchers,
                    String.format(Locale.ROOT, "%,d watchers on one prefix", watchers)));
        }
        return out
                + watchTable(
                        recording,
                        ReportScenarios.BUSY_WATCH,
                        "100 watchers on one prefix, each with its own stream, and 50 writers")
                + chart(recording, Charts.WATCH, "events per second by watchers on one prefix")
                + analysis(
                        recording,
                        "w4-prefix-" + profile.watchers().get(profile.watchers().size() - 1),
                        "axfor/MetaStore published no result, because its test did not complete within 20 minutes");
    }

    private static String watchTable(Recording recording, String row, String title) {
        return "\n%s:\n\n".formatted(title)
                + new MeasureTable(recording, row)
                        .line("Events generated", Figure.detail("events_expected"))
                        .line("Events received", Figure.detail("events_delivered"))
                        .line(
                                "Event delivery rate, %",
                                Figure.detail("events_delivered").times(100).per(Figure.detail("events_expected")))
                        .line("Event throughput, /s", Figure.PER_SECOND, "none: did not complete")
                        .line("Put to event P50, ms", Figure.P50_MICROS.times(1e-3))
                        .line("Put to event P99, ms", Figure.P99_MICROS.times(1e-3))
                        .line(
                                "Acknowledgment to event P99, ms",
                                Figure.line("ack to event", "p99_us").times(1e-3))
                        .line("Server CPU per event, µs", Figure.SERVER_CPU_MICROS)
                        .line("Resident memory afterwards, MiB", Figure.RESIDENT_MIB)
                        .toMarkdown();
    }

    private static String transactions(Recording recording, Profile profile) {
        int each = profile.share(1_000);
        return section("5. Transaction Throughput Test")
                + parameters(
                        String.format(
                                Locale.ROOT, "Total transactions: %,d, each creating a key that is absent", 10 * each),
                        "Concurrent clients: 10 on one connection",
                        String.format(Locale.ROOT, "Transactions per client: %,d", each))
                + results(new MeasureTable(recording, "w5")
                        .line("Successful transactions", Figure.COUNT)
                        .line("Failed transactions", Figure.ERRORS)
                        .line("Throughput, txn/s", Figure.PER_SECOND, Headline.publishedOf("w5"))
                        .latencyAndCost("–"))
                + analysis(recording, "w5");
    }

    private static String compaction(Recording recording, Profile profile) {
        MeasureTable table = new MeasureTable(recording, "w6");
        for (String phase : List.of("put", "overwrite", "get")) {
            table.line("Phase " + phase + ", /s", Figure.line(phase, "per_second"));
        }
        int keys = profile.share(2_000);
        return section("6. Compaction Test")
                + parameters(
                        String.format(
                                Locale.ROOT,
                                "%,d puts, %,d overwrites, a physical compaction and %,d gets",
                                keys,
                                keys,
                                Math.max(500, keys / 10)),
                        "Concurrent clients: 1")
                + results(table.line(
                                "Compaction, ms",
                                Figure.line("compact", "mean_us").times(1e-3),
                                Headline.publishedOf("w6"))
                        .line("Errors", Figure.ERRORS))
                + analysis(
                        recording,
                        "w6",
                        "The throughput and P99 ratios of `w6` cover its first put phase, not the compaction");
    }

    private static String restart(Recording recording) {
        return section("7. Restart Test")
                + parameters(String.format(
                        Locale.ROOT,
                        "The first start of a member, and its restart after a clean shutdown with %,d keys of 256 bytes",
                        RestartRuns.KEYS))
                + results(new MeasureTable(recording, RestartRuns.ID)
                        .line("First start to ready, s", Figure.detail("ready_s"), "0.8 / 1.2")
                        .line("First start to first put, s", Figure.detail("first_put_s"))
                        .line("Restart to ready, s", Figure.detail("restart_ready_s"))
                        .line(
                                "Restart to first linearizable get, s",
                                Figure.detail("restart_first_get_s"),
                                Headline.publishedOf(RestartRuns.ID)))
                + "**Analysis:**\n- Times count from the launch of the process, so MetaStore's include JVM startup\n";
    }

    private static String memoryEngine(Recording recording, Profile profile) {
        StringBuilder out = new StringBuilder(section("9. Memory Engine"))
                .append(parameters(
                        "The workloads of sections 1 to 5 on new servers, MetaStore with `--storage-engine=memory`",
                        "The Raft log is still fsynced before each write is acknowledged; etcd runs unchanged"))
                .append("**Results:**\n");
        List<WorkloadScenario> rows = new ArrayList<>(ReportScenarios.ofMemoryEngine(profile));
        rows.sort(Comparator.comparing(WorkloadScenario::id));
        for (WorkloadScenario row : rows) {
            String published = Headline.publishedOf(row.id().substring(ReportScenarios.MEMORY_ENGINE.length()));
            MeasureTable table = counts(new MeasureTable(recording, row.id()), "op/s", published)
                    .latencyAndCost("–");
            out.append("\n`%s`:\n\n%s".formatted(row.arguments(), table.toMarkdown()));
        }
        return out.toString();
    }

    /** Reads the duration from a recorded command, because the profile may have changed since the recording. */
    private static String duration(Recording recording, String rowPrefix) {
        return recording.rows().stream()
                .filter(row -> row.startsWith(rowPrefix) && !row.endsWith("-jetcd"))
                .flatMap(row -> SECONDS_OPTION
                        .matcher(recording.command(row).orElse(""))
                        .results())
                .map(seconds -> "Duration: " + seconds.group(1) + " seconds per round")
                .findFirst()
                .orElse("Duration: not measured");
    }

    private static String section(String title) {
        return "### " + title + "\n\n";
    }

    private static String parameters(String... lines) {
        return "**Test Parameters:**\n" + Markdown.list(List.of(lines)) + "\n";
    }

    private static String results(MeasureTable table) {
        return "**Results:**\n\n" + table.toMarkdown() + "\n";
    }

    private static MeasureTable counts(MeasureTable table, String unit, String published) {
        return table.line("Successful operations", Figure.COUNT)
                .line("Failed operations", Figure.ERRORS)
                .line("Throughput, " + unit, Figure.PER_SECOND, published)
                .line("Test duration, s", Figure.SECONDS);
    }

    static String chart(Recording recording, String name, String title) {
        return Charts.has(recording, name)
                ? "\n![%s](performance-report/%s.png)\n".formatted(title, name)
                : "\nNo chart of %s: too few figures were recorded.\n".formatted(title);
    }

    private static String analysis(Recording recording, String row, String... more) {
        List<String> lines = new ArrayList<>();
        Optional<Spread> errors = recording.spread(row, Recording.OURS, Figure.ERRORS);
        errors.ifPresent(
                e -> lines.add("MetaStore errors in the worst round of `" + row + "`: " + Math.round(e.max())));
        recording
                .ratio(row, Figure.PER_SECOND)
                .ifPresent(r -> lines.add("Throughput in `" + row + "`, MetaStore / etcd: " + Numbers.text(r)));
        recording
                .ratio(row, Figure.P99_MICROS)
                .ifPresent(r -> lines.add("P99 in `" + row + "`, MetaStore / etcd: " + Numbers.text(r)));
        for (String line : more) {
            if (!line.isEmpty()) {
                lines.add(line);
            }
        }
        if (lines.isEmpty()) {
            lines.add("Not measured: " + recording.missingReason(row, Recording.OURS));
        }
        return "\n**Analysis:**\n" + Markdown.list(lines);
    }

    static String name(String server) {
        return server.equals(Recording.OURS) ? "MetaStore" : server;
    }
}
