package io.metastore.bench.report;

import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Spread;
import java.util.ArrayList;
import java.util.List;

/** Collects the ratios of MetaStore to etcd over all rows. */
final class Comparisons {
    /** A row and its ratio. */
    record Comparison(String row, Spread ratio) {
        String text() {
            return "`%s` %s".formatted(row, Numbers.text(ratio));
        }
    }

    /** This row runs at a fixed rate, so its throughput ratio is meaningless. */
    private static final String FIXED_RATE = "w2-rate";

    private Comparisons() {}

    static List<Comparison> rates(Recording recording) {
        return of(recording, Figure.PER_SECOND).stream()
                .filter(comparison -> !comparison.row().equals(FIXED_RATE))
                .toList();
    }

    static List<Comparison> of(Recording recording, Figure figure) {
        List<Comparison> found = new ArrayList<>();
        for (String row : recording.rows()) {
            recording.ratio(row, figure).ifPresent(ratio -> found.add(new Comparison(row, ratio)));
        }
        return found;
    }
}
