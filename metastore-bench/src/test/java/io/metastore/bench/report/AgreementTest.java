package io.metastore.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.scenario.Profile;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AgreementTest {
    private static Recording run(int etcdRate, Map<String, Integer> ourRates) {
        Recording recording = Recording.begin(Profile.MOMENT, List.of(Recording.ETCD, Recording.OURS), Map.of());
        ourRates.forEach((row, rate) -> {
            recording.samples(row).add(Recording.ETCD, Map.of("rows", List.of(Map.of("per_second", etcdRate))));
            recording.samples(row).add(Recording.OURS, Map.of("rows", List.of(Map.of("per_second", rate))));
        });
        return recording;
    }

    @Test
    void comparesRatiosInsteadOfAbsoluteThroughput() {
        Recording earlier = run(100, Map.of("put", 200, "get", 400, "txn", 200));
        Recording atHalfSpeed = run(50, Map.of("put", 114, "get", 150, "txn", 116));

        assertThat(Agreement.of(earlier, atHalfSpeed)).isEqualTo("""
                | row | ratio before | ratio now | difference |
                | --- | --- | --- | --- |
                | get | 4.00 | 3.00 | -25.0 % |
                | txn | 2.00 | 2.32 | +16.0 % |
                | put | 2.00 | 2.28 | +14.0 % |

                1 of 3 ratios are within 15 %
                """);
    }

    @Test
    void listsScenariosMissingFromOneRun() {
        assertThat(Agreement.of(run(1, Map.of("put", 2, "get", 2)), run(1, Map.of("put", 2, "txn", 2))))
                .endsWith("1 of 1 ratios are within 15 %\nIn one run only: get, txn\n");
    }
}
