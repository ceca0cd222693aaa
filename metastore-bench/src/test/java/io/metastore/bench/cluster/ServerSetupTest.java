package io.metastore.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class ServerSetupTest {
    private static final String METRICS = """
            # TYPE metastore_audit_lost_total counter
            metastore_audit_lost_total 3.0
            metastore_audit_lost_total_other 4.0
            metastore_audit_written_total 1.5E7
            """;

    @Test
    void countersAreReadFromTheTextFormat() {
        assertThat(ServerSetup.counter(METRICS, "metastore_audit_lost_total")).isEqualTo(3);
        assertThat(ServerSetup.counter(METRICS, "metastore_audit_written_total"))
                .isEqualTo(15_000_000);
        assertThatThrownBy(() -> ServerSetup.counter(METRICS, "metastore_audit_other_total"))
                .hasMessageContaining("no metric metastore_audit_other_total");
    }
}
