package io.metastore.bench.report;

import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.report.Recording.Comparison;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Compares the throughput ratios of two reports. For the same build, the differences are measurement noise. */
final class Agreement {
    private static final int TOLERANCE_PERCENT = 15;

    private record Pair(Comparison earlier, Comparison later) {
        double percent() {
            return 100 * (later.ratio().median() / earlier.ratio().median() - 1);
        }

        double distance() {
            return Math.abs(percent());
        }

        List<String> cells() {
            return List.of(
                    later.row(),
                    Numbers.text(earlier.ratio()),
                    Numbers.text(later.ratio()),
                    String.format(Locale.ROOT, "%+.1f %%", percent()));
        }
    }

    private Agreement() {}

    /** Renders the common rows, largest difference first, and lists the rows that only one report has. */
    static String of(Recording earlier, Recording later) {
        Map<String, Comparison> unmatched = new LinkedHashMap<>();
        earlier.comparisons(Figure.PER_SECOND).forEach(rate -> unmatched.put(rate.row(), rate));
        List<Pair> pairs = new ArrayList<>();
        for (Comparison rate : later.comparisons(Figure.PER_SECOND)) {
            Comparison before = unmatched.remove(rate.row());
            if (before == null) {
                unmatched.put(rate.row(), rate);
            } else {
                pairs.add(new Pair(before, rate));
            }
        }
        pairs.sort(Comparator.comparingDouble(Pair::distance).reversed());
        long withinTolerance = pairs.stream()
                .filter(pair -> pair.distance() <= TOLERANCE_PERCENT)
                .count();
        return Markdown.table(
                        List.of("row", "ratio before", "ratio now", "difference"),
                        pairs.stream().map(Pair::cells).toList())
                + "\n%s of %s ratios are within %s %%\n".formatted(withinTolerance, pairs.size(), TOLERANCE_PERCENT)
                + (unmatched.isEmpty() ? "" : "In one run only: " + String.join(", ", unmatched.keySet()) + "\n");
    }
}
