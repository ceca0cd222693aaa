package io.metastore.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.Latency;
import io.metastore.bench.measure.ProcessUsage;
import io.metastore.bench.scenario.Goal;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DisturbedPutsTest {
    private static LoadResult puts(long failed) {
        return new LoadResult(
                "put",
                100,
                0,
                failed,
                failed == 0 ? Map.of() : Map.of("timed out", failed),
                new Latency(100, 1, 1, 1, 1, 1),
                new CpuSample.Use(1, 1, 1, 0, Map.of()),
                new ProcessUsage.Memory(0, 0, 0),
                Map.of());
    }

    private final DisturbedPuts rounds = new DisturbedPuts("s");

    private void addRounds(String server, long... failed) {
        for (long failedInRound : failed) {
            rounds.add(server, 1, puts(0), puts(failedInRound));
        }
    }

    @Test
    void oneFailedPutInOneRoundMissesTheGoal() {
        Report report = new Report(Map.of(), "etcd", 1);

        addRounds("etcd", 2, 0, 3);
        addRounds("metastore", 0, 1, 0);
        rounds.report(report, "due", Goal.atMost(5));

        assertThat(report.toMarkdown())
                .contains("| due | puts failed meanwhile, in all | 5.00 | 1.00 | <= 0 | no |")
                .contains("etcd {timed out=5}, MetaStore {timed out=1}");
    }
}
