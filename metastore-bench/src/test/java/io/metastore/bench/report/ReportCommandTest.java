package io.metastore.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.bench.CommandRun;
import io.metastore.bench.scenario.Profile;
import io.metastore.server.MetaStoreServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Renders a report from recorded figures, and runs the smallest profile against an embedded member. */
@Timeout(60)
@Tag("long")
class ReportCommandTest {
    /** The headings of axfor/MetaStore's report, in order. */
    private static final List<String> HEADINGS = List.of(
            "# MetaStore Performance Test Report",
            "## Executive Summary",
            "## Test Environment",
            "### Hardware/Software",
            "### Configuration",
            "## Test Methodology",
            "### Test Types",
            "## Test Results",
            "### 1. Large-Scale Load Test",
            "### 2. Sustained Load Test",
            "### 3. Mixed Workload Test",
            "### 4. Watch Scalability Test",
            "### 5. Transaction Throughput Test",
            "## Benchmark Results",
            "### Core Operations (Sequential)",
            "### Parallel Operations",
            "### Value Size Impact",
            "## Performance Analysis",
            "### Strengths",
            "### Areas for Optimization",
            "## Comparison with etcd",
            "### Expected Performance Profile",
            "## Resource Utilization",
            "### Memory Usage",
            "### CPU Usage",
            "### Disk I/O",
            "## Test Execution Details",
            "### Test Commands",
            "### Test Files",
            "## Recommendations",
            "### For Production Deployment",
            "### For Performance Optimization",
            "## Conclusion",
            "## Appendix A: Raw Test Logs",
            "## Appendix B: Benchmark Data");

    /** The headings that only our report has. */
    private static final List<String> MORE_HEADINGS = List.of(
            "### 6. Compaction Test",
            "### 7. Restart Test",
            "### 8. Through jetcd",
            "### 9. Memory Engine",
            "### Clients",
            "### Three Members",
            "## What These Figures Do Not Show");

    @TempDir
    private Path dir;

    private static CommandRun report(String... arguments) {
        List<String> all = new ArrayList<>(List.of("report"));
        all.addAll(List.of(arguments));
        return CommandRun.of(all);
    }

    private String fromRecorded() throws Exception {
        CommandRun run = report("--from=src/test/resources/report/figures.json", "--out=" + dir.resolve("r.md"));
        assertThat(run.err()).isEmpty();
        assertThat(run.exitCode()).isZero();
        return Files.readString(dir.resolve("r.md"));
    }

    @Test
    void hasAllHeadingsAndNoPlaceholders() throws Exception {
        String report = fromRecorded();

        List<String> headings = report.lines()
                .filter(line -> line.startsWith("#"))
                .filter(line -> !MORE_HEADINGS.contains(line))
                .toList();
        assertThat(headings).isEqualTo(HEADINGS);
        assertThat(report).contains(MORE_HEADINGS.toArray(String[]::new));
        assertThat(report).doesNotContain("PENDING", "TBD", "null", "NaN", "%s", "%d", "unknown", "${", "<#", "<@");
    }

    @Test
    void showsBothServersAndThePublishedResults() throws Exception {
        assertThat(fromRecorded())
                .contains("| Large-scale load, PUT+GET pairs/s | 538 | 4,391 | 0.12 | 1,014.59 / 372.68 |\n")
                .doesNotContain("peedup over")
                .contains(
                        "| Throughput, txn/s | 3,343 (2,229..4,457) | 5,559 | 0.40 | none; its pass threshold was 150 |")
                .contains("metastore-bench workload W5 --workers=10 --ops=10");
    }

    @Test
    void comparesRatiosWithAnEarlierRun() {
        String figures = "src/test/resources/report/figures.json";

        assertThat(report("--from=" + figures, "--against=" + figures, "--out=" + dir.resolve("r.md"))
                        .out())
                .contains("| w1 | 0.12 | 0.12 | +0.0 % |");
    }

    @Test
    void showsTheRecordedDurationsInsteadOfThoseOfTheProfile() throws Exception {
        Recording recording = Recording.begin(Profile.STANDARD, List.of(Recording.OURS), Map.of());
        recording.command("w2", "workload W2 --seconds=5.0");

        assertThat(MarkdownReport.of(recording)).contains("Duration: 5.0 seconds per round");
    }

    @Test
    void showsMemoryEngineRowsAtThePublishedDurations() {
        Recording recording = Recording.begin(Profile.STANDARD, List.of(Recording.OURS), Map.of());
        recording.samples("memory-w2").add(Recording.OURS, Map.of("rows", List.of(Map.of("per_second", 1234))));

        assertThat(MarkdownReport.of(recording))
                .containsSubsequence(
                        "Memory Engine",
                        "W2 --workers=20 --seconds=30.0",
                        "| Throughput, op/s | 1,234 |",
                        "--mode=capped --seconds=20.0");
    }

    @Test
    void explainsMissingRows() throws Exception {
        assertThat(fromRecorded())
                .contains("not measured: it failed: connection \\| lost")
                .contains("not measured: JMH is not part of this profile")
                .contains("| TXN | MetaStore | not measured: this run did not record it |");
    }

    @Test
    void tableRowsHaveEqualCellCounts() throws Exception {
        int cells = 0;
        for (String line : fromRecorded().lines().toList()) {
            int bars = line.startsWith("|") ? line.replace("\\|", "").split("\\|", -1).length : 0;
            if (cells > 0 && bars > 0) {
                assertThat(bars).as(line).isEqualTo(cells);
            }
            cells = bars;
        }
    }

    @Test
    void drawsChartsAndEmbedsThemInTheHtml() throws Exception {
        String report = fromRecorded();

        for (String chart : List.of("latency-percentiles", "latency-over-time", "throughput-clients")) {
            Path png = dir.resolve("performance-report/" + chart + ".png");
            assertThat(report).contains("(performance-report/" + chart + ".png)");
            assertThat(Files.readAllBytes(png)).startsWith(0x89, 'P', 'N', 'G').hasSizeLessThan(100_000);
        }
        assertThat(report).contains("No chart of throughput by value size: too few figures were recorded.");
        assertThat(Files.readString(dir.resolve("r.html")))
                .contains("<h1>MetaStore Performance Test Report</h1>", "<table>", "src=\"data:image/png;base64,iVBOR")
                .doesNotContain("src=\"performance-report");
    }

    @Test
    void resumeKeepsMeasuredScenariosAndRetriesFailedOnes() throws Exception {
        Path data = dir.resolve("data");
        try (MetaStoreServer server =
                MetaStoreServer.builder().name("report").dataDir(data).build().start()) {
            Recording first = resume(server, "w1,w4");
            assertThat(first.isMeasured("lease")).isFalse();
            first.fail("w4-10", Recording.OURS, "3 events were lost");
            new Checkpoint(dir.resolve("work")).save(first);

            Recording second = resume(server, "w1,w4,lease");
            assertThat(second.runs("w1", Recording.OURS)).hasSize(1).isEqualTo(first.runs("w1", Recording.OURS));
            assertThat(second.runs("w4-10", Recording.OURS))
                    .hasSize(1)
                    .isNotEqualTo(first.runs("w4-10", Recording.OURS));
            assertThat(second.hasFailed("w4-10")).isFalse();
        }

        String report = Files.readString(dir.resolve("m.md"));
        assertThat(report)
                .doesNotContain("PENDING")
                .contains("measured in 2 runs", "in an earlier attempt: 3 events were lost", "*Status*: incomplete")
                .contains("| Failed operations | 0 | not measured: no etcd was given | – |")
                .containsPattern("\\| LEASE \\| MetaStore \\| [0-9,.]+ \\|")
                .contains("not measured: not selected for this run", "not measured: external server");
        assertThat(dir.resolve("work").toFile().list()).containsExactly("unfinished-report.json.gz");

        // The saved figures must reproduce the report.
        report("--from=" + dir.resolve("performance-report/figures.json.gz"), "--out=" + dir.resolve("again.md"));
        assertThat(dir.resolve("again.md")).hasSameTextualContentAs(dir.resolve("m.md"), StandardCharsets.UTF_8);
    }

    private Recording resume(MetaStoreServer server, String rows) throws Exception {
        CommandRun run = report(
                "--profile=moment",
                "--resume",
                "--only=" + rows,
                "--endpoint=" + server.clientEndpoints().get(0),
                "--work-dir=" + dir.resolve("work"),
                "--out=" + dir.resolve("m.md"));
        assertThat(run.err()).isEmpty();
        assertThat(run.exitCode()).isZero();
        return ReportFiles.read(dir.resolve("performance-report/figures.json.gz"));
    }

    @Test
    void refusesToResumeAnotherProfileOrMachine() {
        Checkpoint checkpoint = new Checkpoint(dir);
        checkpoint.save(emptyRecording(Profile.STANDARD, "a"));

        assertThatThrownBy(() -> checkpoint.resume(emptyRecording(Profile.QUICK, "a")))
                .hasMessageEndingWith("its profile is 'standard', not 'quick'");
        assertThatThrownBy(() -> checkpoint.resume(emptyRecording(Profile.STANDARD, "b")))
                .hasMessageEndingWith("its machine is 'a', not 'b'");
    }

    @Test
    void statesTheRoundsAndTheRangeOfTheRatios() {
        Recording recording = emptyRecording(Profile.STANDARD, "a");
        recording.command("w2", "workload W2");
        for (int rate : List.of(180, 220)) {
            recording.samples("w2-rate").add(Recording.OURS, Map.of("rows", List.of(Map.of("per_second", 2000))));
            recording.samples("w2-rate").add(Recording.ETCD, Map.of("rows", List.of(Map.of("per_second", 2000))));
            recording.samples("w2").add(Recording.OURS, Map.of("rows", List.of(Map.of("per_second", rate))));
            recording.samples("w2").add(Recording.ETCD, Map.of("rows", List.of(Map.of("per_second", 100))));
        }

        assertThat(MarkdownReport.of(recording))
                .contains("| 2 | 1 | 20.0 |", "| `w2` | 2 | `metastore-bench workload W2` |");
    }

    private static Recording emptyRecording(Profile profile, String machine) {
        return Recording.begin(
                profile, List.of(Recording.ETCD, Recording.OURS), new HashMap<>(Map.of("machine", machine)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{}"})
    void rejectsAnInvalidGzipFile(String content) throws Exception {
        CommandRun run = report("--from=" + Files.writeString(dir.resolve("figures.json.gz"), content));

        assertThat(run.exitCode()).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(run.err()).contains("is not a complete gzip file");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--quick --full",
                "--profile=none",
                "--repeat-seconds=-1",
                "--from=none.json",
                "--from=pom.xml",
                "--against=none.json",
                "--against=pom.xml",
                "--out=report.txt",
                "--etcd=none",
                "--metastore=none --no-etcd",
                "--no-etcd --etcd=pom.xml",
                "--endpoint=127.0.0.1:1 --etcd=pom.xml"
            })
    void rejectsInvalidArguments(String arguments) {
        CommandRun run = report(arguments.split(" "));

        assertThat(run.exitCode()).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(run.err()).isNotBlank();
    }
}
