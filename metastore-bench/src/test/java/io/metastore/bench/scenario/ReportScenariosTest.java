package io.metastore.bench.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReportScenariosTest {

    @Test
    void theFixedRateRowHasFiveRounds() {
        assertThat(ReportScenarios.of(Profile.STANDARD))
                .filteredOn(row -> row.arguments().contains("--rate=2000"))
                .extracting(WorkloadScenario::rounds)
                .containsExactly(5);
    }
}
