package io.metastore.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.scenario.Profile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MarkdownReportTest {
    @Test
    void rendersThePublishedReportFromItsFigures() throws IOException {
        Recording recording = ReportFiles.read(Path.of("../docs/performance-report/figures.json.gz"));

        assertThat(MarkdownReport.of(recording)).isEqualTo(Files.readString(Path.of("../docs/performance-report.md")));
    }

    @Test
    void aGoodRoundDoesNotHideAFailure() {
        Recording recording = Recording.begin(Profile.MOMENT, List.of(Recording.OURS), Map.of());
        recording.command("w4-100", "workload W4");
        recording.samples("w4-100").add(Recording.OURS, Map.of("rows", List.of(Map.of("per_second", 1))));
        recording.fail("w4-100", Recording.OURS, "3 events were lost");

        assertThat(MarkdownReport.of(recording))
                .contains("- Rows that failed on MetaStore: 1\n- `w4-100` on metastore: 3 events were lost\n");
    }

    @Test
    void summariesOmitARowWhoseEtcdRoundsDifferMoreThanThreefold() {
        Recording recording = comparison();
        addRound(recording, "w1", 100, 200);
        addRound(recording, "w1", 300, 600);
        addRound(recording, "w2", 100, 50);
        addRound(recording, "w2", 400, 200);

        assertThat(MarkdownReport.of(recording))
                .contains("was 2.00 to 2.00 times etcd's, with a median of 2.00, and higher in 1 of 1 rows")
                .contains("Their throughput ratios are: `w2` 0.50.")
                .contains("a higher throughput than etcd: 1 of 1\n");
    }

    @Test
    void summariesKeepARowInWhichOnlyMetaStoreWasUnsteady() {
        Recording recording = comparison();
        addRound(recording, "w1", 100, 10);
        addRound(recording, "w1", 100, 90);

        assertThat(MarkdownReport.of(recording))
                .contains("was 0.50 to 0.50 times etcd's, with a median of 0.50, and higher in 0 of 1 rows")
                .doesNotContain("was disturbed");
    }

    @Test
    void keyFindingSummarizesEachClientSeparately() {
        Recording recording = comparison();
        addRound(recording, "w1", 100, 300);
        addRound(recording, "get", 100, 500);
        recording.command("get", "workload single --operation=get --seconds=0.5");
        addRound(recording, "w1-jetcd", 100, 80);

        assertThat(MarkdownReport.of(recording))
                .contains("HTTP/2 client, MetaStore's throughput was 3.00 to 5.00 times etcd's")
                .contains("higher in 2 of 2 rows. In 1 of those rows, a round lasts at most one second.")
                .containsPattern("Through jetcd.* 0.80 to 0.80 times etcd's.* higher in 0 of 1 rows");
    }

    @Test
    void keyFindingOmitsAClientWithoutRows() {
        Recording recording = comparison();
        addRound(recording, "w1", 100, 300);

        assertThat(MarkdownReport.of(recording)).doesNotContain("- Through jetcd");
    }

    @Test
    void memorySummaryCoversEveryRow() {
        Recording recording = comparison();
        Map.of("w1", 700, "w2", 200, "w5", 300).forEach((row, bytes) -> {
            recording.samples(row).add(Recording.ETCD, Map.of("server_rss_bytes", 100));
            recording.samples(row).add(Recording.OURS, Map.of("server_rss_bytes", bytes));
        });

        assertThat(MarkdownReport.of(recording))
                .containsPattern("Resident memory.*\n +- 2.00 to 7.00 times etcd's, with a median of 3.00");
    }

    private static Recording comparison() {
        return Recording.begin(Profile.MOMENT, List.of(Recording.ETCD, Recording.OURS), Map.of());
    }

    private static void addRound(Recording recording, String row, int etcdRate, int ourRate) {
        recording.samples(row).add(Recording.ETCD, Map.of("rows", List.of(Map.of("per_second", etcdRate))));
        recording.samples(row).add(Recording.OURS, Map.of("rows", List.of(Map.of("per_second", ourRate))));
    }
}
