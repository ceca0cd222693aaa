package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Renders the report's title, summary, environment and methodology. */
final class HeadSections {
    private HeadSections() {}

    static String title(Recording recording) {
        return """
                # MetaStore Performance Test Report

                **Date**: %s
                **Version**: %s
                **Test Duration**: %s
                **Test Environment**: %s, single node with Raft consensus; client and server share the machine
                **Profile**: %s%s

                ---
                """.formatted(
                        recording.fact("date") + "  ",
                        recording.version() + "  ",
                        recording.fact("duration") + "  ",
                        recording.fact("machine"),
                        recording.profile(),
                        recording.profile().equals("quick")
                                ? ": a first look of a few minutes with short windows; `metastore-bench report --full` measures properly"
                                : "")
                .replace(
                        "consensus; client and server share the machine\n",
                        "consensus; client and server share the machine  \n");
    }

    static String summary(Recording recording) {
        List<List<String>> rows = new ArrayList<>();
        for (Headline headline : Headline.ALL) {
            rows.add(List.of(
                    headline.label(),
                    MeasureTable.cell(recording, headline.row(), Recording.OURS, headline.figure()),
                    MeasureTable.cell(recording, headline.row(), Recording.ETCD, headline.figure()),
                    recording
                            .ratio(headline.row(), headline.figure())
                            .map((Spread ratio) -> Numbers.text(ratio))
                            .orElse("–"),
                    headline.published(),
                    headline.timesPublished(recording).map(Numbers::text).orElse("–")));
        }
        return """
                ## Executive Summary

                This report measures MetaStore, beside etcd if it was available:
                - **Large-scale load testing** with 50 and 100 concurrent clients
                - **Sustained load testing**, at full speed and at a fixed rate
                - **Mixed workload testing** in three mixtures
                - **Watch scalability** up to 10,000 concurrent watchers
                - **Transaction throughput**, compaction and restart
                - **Detailed micro-benchmarks** for all core operations

                %s
                **Key Finding**: %s

                Both servers fsync every write before they acknowledge it. A figure is the median of its rounds, with the
                minimum and maximum in brackets; a ratio compares consecutive rounds. The published figures of
                the earlier MetaStore (Go, axfor/MetaStore) come from another machine and are for orientation only.

                ---
                """.formatted(
                        Markdown.table(
                                List.of(
                                        "workload",
                                        "MetaStore",
                                        "etcd",
                                        "MetaStore / etcd",
                                        "best published (Go): memory / RocksDB",
                                        "times the best published"),
                                rows),
                        keyFinding(recording));
    }

    private static String keyFinding(Recording recording) {
        List<Double> ratios = Comparisons.rates(recording).stream()
                .map(comparison -> comparison.ratio().median())
                .toList();
        if (ratios.isEmpty()) {
            return "MetaStore was measured alone: nothing here says how it compares.";
        }
        Spread spread = Spread.of(ratios);
        return String.format(
                Locale.ROOT,
                "over %d rows MetaStore did between %s and %s times as many operations per second as etcd, with a median of %s times; it was ahead in %d of them.",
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
                - **MetaStore**: %s; %s
                - **etcd**: %s
                - **Storage Engine**: RocksDB with Raft consensus (an append-only log with group commit); the memory engine in the `memory-` rows
                - **Test Mode**: on disk, every acknowledged write fsynced, in both servers

                ### Configuration
                - **Raft Configuration**: single-node cluster, a fresh data directory for the run
                - **Command, MetaStore**: `%s`, etcd's flags for name, directories and URLs, `--quota-backend-bytes` of 16 GiB
                - **Command, etcd**: `%s`, the same flags
                - **Client**: one process beside the server, one event loop, its own HTTP/2, except in the jetcd rows; each command gives its connection count
                - **Alternation**: the server that is not measured is stopped (SIGSTOP), so that its background work does not affect the other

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
                   - Measures throughput, latency (mean, P50, P99, P99.9) and errors; a wrong value read is an error

                2. **Sustained Load Testing**
                   - The same for longer, with rate, latency and CPU recorded interval by interval
                   - And at a fixed rate, where latency counts from when an operation was due (no coordinated omission)

                3. **Mixed Workload Testing**
                   - 40%% PUT, 40%% GET, 10%% RANGE, 10%% DELETE, by workers (`exact`, `capped`) or drawn by each worker (`ratio`)
                   - Throughput is also reported per kind, because the fastest kind dominates the sum

                4. **Scalability Testing**
                   - Watchers of a key each and of one prefix; every event must arrive once and in order
                   - Transactions, physical compaction, start and restart

                5. **Micro-benchmarks**
                   - One operation, repeated by one worker, from eight, and with values and clients of many sizes
                   - The same client against both servers; bytes allocated by JMH on an embedded member

                A row is measured in rounds, which alternate between the servers. Both are warmed up
                at the start, and single operations run once without being counted.
                %s
                ---
                """.formatted(recording
                .object(Recording.REPEAT_SECONDS)
                .map(HeadSections::repetition)
                .orElse(""));
    }

    private static String repetition(Object seconds) {
        return String.format(
                Locale.ROOT, """
                Before each row, the keys of earlier rows are deleted and compacted. Beside etcd, the noisiest row
                then gets more rounds, until each ratio has a standard error of %s %% or %d rounds, or the time budget is spent:
                `--repeat-seconds=%s` for each row. Resident memory depends on the earlier rows; the rows of value sizes come last.
                """, Numbers.text(100 * Repetition.TARGET_ERROR), Repetition.MAX_ROUNDS, seconds);
    }
}
