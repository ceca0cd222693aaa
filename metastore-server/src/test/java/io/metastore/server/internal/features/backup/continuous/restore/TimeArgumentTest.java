package io.metastore.server.internal.features.backup.continuous.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimeArgumentTest {
    private static final Instant NOW = Instant.parse("2026-02-01T09:30:00Z");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-01-31T09:30:00Z",
                "2026-01-31t09:30z",
                "2026-01-31 10:30:00+01:00",
                "2026-01-31T04:00:00.000-0530",
                "2026-01-31 11:30:00+02",
                "@1769851800",
                "1440m ago",
                "23.5h30m ago",
                "1d ago"
            })
    void acceptsUnambiguousTimes(String text) {
        assertThat(TimeArgument.parse(text, NOW)).isEqualTo("2026-01-31T09:30:00Z");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-01-31 09:30:00",
                "2026-01-31",
                "2026-01-31 09:30:00 CST",
                "2026-10-25 02:30 Europe/Berlin",
                "2026-02-30T09:30:00Z",
                "@1769851800000",
                "1 month ago",
                "-10m ago",
                "+999999999-01-31T09:30:00Z",
                "10m"
            })
    void rejectsAmbiguousOrInvalidTimes(String text) {
        assertThatThrownBy(() -> TimeArgument.parse(text, NOW))
                .hasMessageContainingAll(text, "expected a time with a zone");
    }
}
