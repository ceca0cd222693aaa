package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Renders the report's title, summary, environment and methodology. */
final class HeadSections {
    private HeadSections() {}

    static String title(Recording recording) {
        return """
                # MetaStore Performance Test Report

                **Date**: %s
                **Version**: %s
                **Test Duration**: %s
                **Test Environment**: %s
                **Profile**: %s%s

                ---
                """.formatted(
                        recording.fact("date") + "  ",
                        recording.version() + "  ",
                        recording.fact("duration") + "  ",
                        recording.fact("machine") + "; client and servers share the machine  ",
                        recording.profile(),
                        recording.profile().equals("quick") ? ", with few rounds and short windows" : "");
    }

    static String summary(Recording recording) {
        List<List<String>> rows = new ArrayList<>();
        for (Headline headline : Headline.ALL) {
            List<String> cells = new ArrayList<>(MeasureTable.cells(
                    recording, headline.row(), headline.label(), headline.figure(), headline.published()));
            cells.add(headline.timesPublished(recording).map(Numbers::text).orElse("–"));
            rows.add(cells);
        }
        return """
                ## Executive Summary

                This report measures warmed-up servers without TLS, mostly one member at saturation through a low-overhead client.
                Its ratios do not apply to a cold or lightly loaded cluster, where etcd can be faster and use less CPU:
                see the production results in `docs/benchmarks.md`. It covers:
                - **Large-scale load testing** with 50 and 100 concurrent clients
                - **Sustained load testing**, at full speed and at a fixed rate
                - **Mixed workload testing** in three variants
                - **Watch scalability** up to 10,000 concurrent watchers
                - **Transaction throughput**, compaction and restart
                - **Detailed micro-benchmarks** for all core operations

                %s
                **Key Finding**: %s

                Both servers fsync every write before they acknowledge it. A figure is the median of its rounds, with the
                minimum and maximum in brackets; a row with one round has no brackets. A ratio is MetaStore's figure
                divided by etcd's in the same round. *Test Commands* lists each row's rounds and command. The published figures
                are those of the Go project axfor/MetaStore. They come from another machine and are for orientation only.

                ---
                """.formatted(
                        Markdown.table(
                                List.of(
                                        "workload",
                                        "MetaStore",
                                        "etcd",
                                        "MetaStore / etcd",
                                        "best published (Go): memory / RocksDB",
                                        "speedup over the best published"),
                                rows),
                        keyFinding(recording));
    }

    private static String keyFinding(Recording recording) {
        List<Double> ratios = Comparisons.rates(recording).stream()
                .map(comparison -> comparison.ratio().median())
                .toList();
        if (ratios.isEmpty()) {
            return "this run has no throughput comparison with etcd.";
        }
        Spread spread = Spread.of(ratios);
        return String.format(
                Locale.ROOT,
                "across %d rows, MetaStore's throughput was %s to %s times etcd's, with a median of %s. It was higher in %d of them.",
                ratios.size(),
                Numbers.text(spread.min()),
                Numbers.text(spread.max()),
                Numbers.text(spread.median()),
                ratios.stream().filter(ratio -> ratio > 1).count());
    }

    static String environment(Recording recording) {
        return """
                ## Test Environment

                ### Hardware/Software
                - **Machine**: %s
                - **Disk**: %s
                - **MetaStore**: %s; `%s`
                - **etcd**: %s
                - **Storage Engine**: RocksDB with Raft consensus (an append-only log with group commit); the memory engine in the `memory-` rows
                - **Test Mode**: on disk, every acknowledged write fsynced, in both servers

                ### Configuration
                - **Raft Configuration**: one member, except under *Three Members*; new data directories
                - **Command, MetaStore**: `%s`, with flags for the name, data directory and URLs, a quota of 16 GiB, and GC logging
                - **Command, etcd**: `%s`, with the same settings
                - **Client**: a separate process with a minimal HTTP/2 client on one event loop, except in the jetcd rows; one connection unless the command sets `--conns`
                - **Alternation**: the idle server is suspended (SIGSTOP), so that its background work does not affect the other; three-member clusters keep running

                ---
                """.formatted(
                recording.fact("machine"),
                recording.fact("disk"),
                recording.version(),
                recording.fact("metastore runtime"),
                recording.has(Recording.ETCD) ? recording.fact("etcd") : "not measured: no etcd was given",
                recording.fact("metastore command").trim(),
                recording.has(Recording.ETCD) ? recording.fact("etcd command").trim() : "none");
    }

    static String methodology(Recording recording) {
        return """
                ## Test Methodology

                ### Test Types

                1. **Load Testing**
                   - Workers in a closed loop: one operation in flight each
                   - Measures throughput, latency (mean, P50, P99, P99.9) and errors; reading a wrong value counts as an error

                2. **Sustained Load Testing**
                   - Puts for a fixed time, with throughput, latency and CPU recorded per interval
                   - Puts at a fixed rate, with latency counted from the scheduled start (no coordinated omission)

                3. **Mixed Workload Testing**
                   - 40%% PUT, 40%% GET, 10%% RANGE, 10%% DELETE, as shares of the workers (`exact`, `capped`) or of the operations (`ratio`)
                   - Throughput is also reported per kind, because the fastest kind dominates the sum

                4. **Scalability Testing**
                   - Watchers on separate keys or on one shared prefix; every event must arrive once and in order
                   - Transactions, physical compaction, start and restart

                5. **Micro-benchmarks**
                   - One kind of operation at a time, by concurrency and value size
                   - The same client against both servers; JMH measures allocation on an embedded member

                In each round of a row both servers run in turn, and the order reverses every round. Both are warmed up
                at the start, and each `single` row begins with an unmeasured round.
                %s%s%s
                ---
                """.formatted(repetition(recording), pieces(recording), variation(recording));
    }

    private static String repetition(Recording recording) {
        if (recording.object(Recording.REPEAT_SECONDS).isEmpty()) {
            return "";
        }
        String text = """
                Before each row, the keys of earlier rows are deleted and compacted. Resident memory depends on the earlier rows;
                the value-size rows are the last on their servers.
                """;
        long seconds = recording.number(Recording.REPEAT_SECONDS);
        return seconds == 0
                ? text
                : text
                        + String.format(
                                Locale.ROOT,
                                """
                The noisiest row gets more rounds, until each ratio has a standard error of %s %% or %d rounds, or a budget of
                %d seconds per row is spent.
                """,
                                Numbers.text(100 * Repetition.TARGET_ERROR),
                                Repetition.MAX_ROUNDS,
                                seconds);
    }

    private static String pieces(Recording recording) {
        long pieces = recording.number(Recording.PIECES);
        if (pieces == 0) {
            return "";
        }
        return "The warm-up lasts %s s per MetaStore member. An etcd cluster gets a quarter of that in total, because it has no JIT compiler.\n"
                        .formatted(recording.object(Recording.WARM_UP_SECONDS).orElse("unknown"))
                + (pieces == 1
                        ? ""
                        : "The report was measured in " + pieces
                                + " runs with `--resume`. All rounds of a row come from one run.\n");
    }

    /** States how many rounds the rows have, and how far their ratios vary. */
    private static String variation(Recording recording) {
        Map<Integer, List<Double>> widthsByRounds = new TreeMap<>();
        for (Comparisons.Comparison rate : Comparisons.of(recording, Figure.PER_SECOND)) {
            Spread ratio = rate.ratio();
            widthsByRounds
                    .computeIfAbsent(
                            recording.ratios(rate.row(), Figure.PER_SECOND).size(), rounds -> new ArrayList<>())
                    .add(100 * (ratio.max() - ratio.min()) / ratio.median());
        }
        List<List<String>> lines = new ArrayList<>();
        widthsByRounds.forEach((rounds, widths) -> lines.add(List.of(
                rounds.toString(),
                Integer.toString(widths.size()),
                rounds == 1 ? Numbers.NOT_MEASURED : Numbers.text(Spread.of(widths)))));
        return lines.isEmpty()
                ? ""
                : "\nThe range of a few consecutive rounds understates the variation between reports.\n\n"
                        + Markdown.table(
                                List.of("rounds", "rows", "range of a row's throughput ratio, % of its median"), lines);
    }
}
