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
}
