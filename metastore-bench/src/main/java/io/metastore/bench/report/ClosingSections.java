package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.scenario.Profile;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Renders the report's commands, recommendations, limitations, conclusion and appendices. */
final class ClosingSections {
    private ClosingSections() {}

    static String execution(Recording recording, Profile profile) {
        List<List<String>> rows = new ArrayList<>();
        for (String row : recording.rows()) {
            recording
                    .command(row)
                    .ifPresent(command -> rows.add(List.of(
                            "`" + row + "`",
                            Integer.toString(recording.runs(row, Recording.OURS).size()),
                            "`metastore-bench " + command + "`")));
        }
        return """
                ## Test Execution Details

                ### Test Commands

                **The whole report:**
                ```bash
                mvn -q -DskipTests package
                metastore-bench/bin/metastore-bench report%s --etcd /path/to/etcd --metastore /path/to/bin/metastore
                ```

                **Rendered from the recorded figures, without measuring:**
                ```bash
                metastore-bench/bin/metastore-bench report --from docs/performance-report/figures.json.gz
                ```

                **Row by row** (with `--endpoint`, and a new `--key-prefix` for each run that names none):

                %s
                **Benchmark Tests:**
                ```bash
                java -jar metastore-bench/target/benchmarks.jar '%s'
                ```

                ### Test Files
                - **metastore-bench**, package `workload` - the workloads and single operations
                - **metastore-bench**, package `jmh` - micro-benchmarks
                - **metastore-bench**, package `report` - this report

                ---
                """.formatted(
                        switch (profile.name()) {
                            case "quick" -> " --quick";
                            case "full" -> " --full";
                            default -> "";
                        },
                        Markdown.table(List.of("row", "rounds", "command"), rows),
                        String.join("' '", MicroBenchmarks.arguments(profile, java.nio.file.Path.of("jmh.json"))));
    }

    static String recommendations(Recording recording) {
        return """
                ## Recommendations

                ### For Production Deployment

                1. **Hardware Sizing**
                   - %s
                   - Every write waits for an fsync, so a slower disk lowers throughput, most of all with few clients. This run's disk: %s
                   - Every member stores all data: more members add fault tolerance, not write throughput
                   - **Recommended**: three members, each with its own disk

                2. **Performance Tuning**
                   - Give clients several connections: one connection is served by one event loop
                   - Send independent writes concurrently, so that they can share one fsync
                   - Compact (`--auto-compaction-retention`) as with etcd; defragmentation then frees quota, and does not block requests
                   - Use serializable reads where stale data is acceptable: they skip the quorum check

                3. **Monitoring**
                   - Base latency and throughput alerts on measurements from your own hardware
                   - Watch free disk space and resident memory

                ### For Performance Optimization

                *Areas for Optimization* lists the rows, if any, in which etcd did better. These costs follow from the design:

                1. **Few clients**: each write pays for its own fsync and thread wake-ups
                2. **Large values**: both the Raft log and the storage engine copy each value
                3. **Keys beyond the caches**: a read can wait for the disk

                ---
                """.formatted(sizing(recording), recording.fact("disk"));
    }

    private static String sizing(Recording recording) {
        Optional<Double> put = recording.median("put-clients-256", Recording.OURS, Figure.PER_SECOND);
        Optional<Double> cpu = recording.median("put-clients-256", Recording.OURS, Figure.SERVER_CPU_MICROS);
        return put.isPresent() && cpu.isPresent()
                ? "256 clients reached %s puts per second, at %s µs of server CPU each, with the client on the same cores"
                        .formatted(Numbers.text(put.get()), Numbers.text(cpu.get()))
                : "Not measured in this run: puts from 256 clients";
    }

    static String limits() {
        return """
                ## What These Figures Do Not Show

                - **A network.** Client and server use loopback and compete for the same cores.
                - **A production cluster.** Most rows use one member; in the others, three share the cores of one machine.
                - **A cold or lightly loaded member.** Except in the restart test, the servers are warmed up first. A new JVM is slower.
                - **TLS, authentication, authorization**: off in all rows.
                - **A small memory budget**, unless the command under *Configuration* sets one.
                - **Large data sets.** The data fits in memory; `metastore-bench scale` measures larger stores.
                - **Long runs**, unless the profile is `full`: short windows can hide RocksDB compactions and slow leaks.
                - **Your clients.** A gRPC client library uses more CPU than the load client; see *Through jetcd*.
                - **Your disk.** With few clients, throughput follows fsync latency, which is low on cached virtual disks.
                - **Equal data sizes.** In rows of fixed duration, the faster server holds more data when the next round begins.
                - **The Go project on this machine.** Its figures come from another processor, disk and system.

                ---
                """;
    }

    static String conclusion(Recording recording) {
        List<Comparisons.Comparison> rates = Comparisons.rates(recording);
        long ahead = rates.stream().filter(rate -> rate.ratio().median() > 1).count();
        List<Comparisons.Comparison> p99 = Comparisons.of(recording, Figure.P99_MICROS);
        long lowerP99 = p99.stream().filter(rate -> rate.ratio().median() < 1).count();
        long failed = recording.rows().stream()
                .filter(row -> recording.command(row).isPresent())
                .filter(row -> recording.runs(row, Recording.OURS).isEmpty()
                        || recording.failure(row, Recording.OURS).isPresent())
                .count();
        return String.format(
                Locale.ROOT,
                """
                ## Conclusion

                - Rows in which MetaStore had a higher throughput than etcd: %s
                - Rows in which its P99 was lower: %s
                - Rows that failed on MetaStore: %d
                %s- Speedup over the published figures of axfor/MetaStore: see the summary's last column

                Measure your own workload on your own hardware before you size a cluster.

                ---
                """,
                rates.isEmpty() ? "none to compare" : String.format(Locale.ROOT, "%d of %d", ahead, rates.size()),
                p99.isEmpty() ? "none to compare" : String.format(Locale.ROOT, "%d of %d", lowerP99, p99.size()),
                failed,
                failures(recording));
    }

    /** Lists every failure, because the tables omit those that follow a successful round. */
    private static String failures(Recording recording) {
        StringBuilder lines = new StringBuilder();
        for (String row : recording.rows()) {
            for (String server : List.of(Recording.OURS, Recording.ETCD)) {
                recording
                        .failure(row, server)
                        .ifPresent(reason -> lines.append("- `%s` on %s: %s\n".formatted(row, server, reason)));
                recording
                        .earlierFailure(row, server)
                        .ifPresent(reason -> lines.append(
                                "- `%s` on %s, in an earlier attempt: %s\n".formatted(row, server, reason)));
            }
        }
        return lines.toString();
    }

    private static boolean isComplete(Recording recording) {
        return recording.rows().stream().noneMatch(row -> recording.hasFailed(row) || recording.isSkipped(row));
    }

    static String appendices(Recording recording) {
        return """
                ## Appendix A: Raw Test Logs

                The counts, percentiles, resource usage and errors of every round.

                **Location**: `performance-report/figures.json.gz`, under `rows`

                ---

                ## Appendix B: Benchmark Data

                JMH's JSON results, without the JVM's path and arguments.

                **Location**: `performance-report/figures.json.gz`, under `jmh`%s

                ---

                *Performance Test Report*
                *Generated*: %s
                *Version*: %s
                *Status*: %s
                """.formatted(
                        recording.object("jmh").isPresent()
                                ? ""
                                : " (missing: " + MicroBenchmarks.missingReason(recording) + ")",
                        recording.fact("date"),
                        recording.version(),
                        (isComplete(recording) ? "complete" : "incomplete") + ", profile " + recording.profile());
    }
}
