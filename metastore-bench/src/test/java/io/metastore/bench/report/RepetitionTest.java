package io.metastore.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.scenario.Profile;
import io.metastore.bench.scenario.WorkloadScenario;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RepetitionTest {
    private final Recording recording =
            Recording.begin(Profile.MOMENT, List.of(Recording.ETCD, Recording.OURS), Map.of());
    private final List<WorkloadScenario> rows = new ArrayList<>();

    /** Records a scenario whose ratio between the two servers alternates between the low and the high value. */
    private void measured(String id, int rounds, double low, double high) {
        rows.add(new WorkloadScenario(id, "", 5));
        for (int round = 0; round < rounds; round++) {
            recording.samples(id).add(Recording.ETCD, rate(1));
            recording.samples(id).add(Recording.OURS, rate(round % 2 == 0 ? low : high));
        }
    }

    private static Map<String, Object> rate(double perSecond) {
        return Map.of("rows", List.of(Map.of("per_second", perSecond)));
    }

    private Optional<String> next() {
        return Repetition.next(rows, recording).map(WorkloadScenario::id);
    }

    @Test
    void choosesTheScenarioWithTheHighestRelativeError() {
        measured("large", 5, 15, 17);
        measured("wide", 5, 2, 3);
        measured("wider but long", 40, 2, 4);
        measured("behind", 5, 0.5, 0.6);

        assertThat(next()).contains("wide");
    }

    @Test
    void repeatsAScenarioThatHasOnlyFiveEqualRounds() {
        measured("put", 5, 2, 2);

        assertThat(next()).contains("put");
    }

    @Test
    void stopsWhenNoScenarioNeedsMoreRounds() {
        measured("steady", 10, 2, 2.1);
        measured("never steady", Repetition.MAX_ROUNDS, 1, 4);
        measured("once", 1, 1, 1);
        measured("failed", 5, 1, 4);
        recording.fail("failed", Recording.ETCD, "connection lost");

        assertThat(next()).isEmpty();
    }
}
