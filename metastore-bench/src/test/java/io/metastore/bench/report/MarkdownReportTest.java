package io.metastore.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.scenario.Profile;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MarkdownReportTest {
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
                .contains("across 1 rows, MetaStore's throughput was 2.00 to 2.00 times etcd's")
                .contains("Their throughput ratios are: `w2` 0.50.")
                .contains("a higher throughput than etcd: 1 of 1\n");
    }

    @Test
    void summariesKeepARowInWhichOnlyMetaStoreWasUnsteady() {
        Recording recording = comparison();
        addRound(recording, "w1", 100, 10);
        addRound(recording, "w1", 100, 90);

        assertThat(MarkdownReport.of(recording))
                .contains("across 1 rows, MetaStore's throughput was 0.50 to 0.50 times etcd's")
                .doesNotContain("was disturbed");
    }

    private static Recording comparison() {
        return Recording.begin(Profile.MOMENT, List.of(Recording.ETCD, Recording.OURS), Map.of());
    }

    private static void addRound(Recording recording, String row, int etcdRate, int ourRate) {
        recording.samples(row).add(Recording.ETCD, Map.of("rows", List.of(Map.of("per_second", etcdRate))));
        recording.samples(row).add(Recording.OURS, Map.of("rows", List.of(Map.of("per_second", ourRate))));
    }
}
