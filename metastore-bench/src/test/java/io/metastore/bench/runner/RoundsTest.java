package io.metastore.bench.runner;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.measure.Spread;
import java.util.List;
import org.junit.jupiter.api.Test;

class RoundsTest {
    private final Rounds<String> rounds = new Rounds<>(List.of("a", "b"), name -> name, (name, action) -> action.run());
    private int turns;

    private void count(Sample sample) {
        sample.put("turn", ++turns);
    }

    @Test
    void laterRoundsContinueTheOrderAndStayPaired() {
        Samples samples = rounds.measure(1, (server, sample) -> count(sample));
        rounds.measure(samples, 2, (server, sample) -> count(sample));
        assertThat(samples.ratios("b", "a", sample -> sample.number("turn"))).containsExactly(2.0, 0.75, 1.2);
    }

    @Test
    void missingFiguresDoNotCountAsZero() {
        Samples samples = rounds.measure(3, (server, sample) -> {
            if (sample.round() == 0) {
                count(sample);
            } else if (server.equals("b")) {
                sample.put("other", 7);
            }
        });

        assertThat(samples.of("a")).hasSize(1);
        assertThat(samples.spread("b", "turn")).isEqualTo(Spread.of(2));
        assertThat(samples.spread("a", "other")).hasToString("not measured");
        assertThat(samples.ratios("b", "a", sample -> sample.number("other"))).isEmpty();
    }
}
