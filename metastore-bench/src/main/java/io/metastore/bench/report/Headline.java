package io.metastore.bench.report;

import io.metastore.bench.workload.Published;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A row of the summary, with the best result that axfor/MetaStore {@linkplain Published published} for it.
 *
 * @param memory the published result of its memory engine, or 0
 * @param rocks the published result of its RocksDB engine, or 0
 * @param remark replaces the published numbers unless it is empty
 * @param moreIsBetter true for a throughput, false for a duration
 */
record Headline(
        String row, String label, Figure figure, double memory, double rocks, String remark, boolean moreIsBetter) {

    static final List<Headline> ALL = List.of(
            rate("w1", "Large-scale load, PUT+GET pairs/s", Published.W1),
            rate("w1-jetcd", "The same through jetcd, pairs/s", Published.W1),
            rate("w2", "Sustained load, PUT/s", Published.W2),
            rate("w3-exact", "Mixed workload, exact, op/s", Published.W3),
            rate("w3-capped", "Mixed workload, capped, op/s", Published.W3),
            rate("w4-100", "100 watchers, events/s", "none: did not complete in 20 minutes"),
            rate("w5", "Transactions, txn/s", "none; its pass threshold was 150"),
            new Headline(
                    "w6",
                    "Compaction of the overwrites, ms",
                    Figure.line("compact", "mean_us").times(1e-3),
                    0,
                    54,
                    "54, for 100 revisions (RocksDB)",
                    false),
            new Headline(
                    RestartRuns.ID,
                    "Restart with 10,000 keys to first read, s",
                    Figure.detail("restart_first_get_s"),
                    2.5,
                    0.8,
                    "",
                    false));

    private static Headline rate(String row, String label, Published published) {
        return new Headline(row, label, Figure.PER_SECOND, published.memoryRate(), published.rocksRate(), "", true);
    }

    private static Headline rate(String row, String label, String remark) {
        return new Headline(row, label, Figure.PER_SECOND, 0, 0, remark, true);
    }

    String published() {
        return remark.isEmpty()
                ? String.format(Locale.ROOT, "%,.2f / %,.2f", memory, rocks).replace(".00", "")
                : remark;
    }

    /** Returns the speedup over the best published result. */
    Optional<Double> timesPublished(Recording recording) {
        double best = moreIsBetter ? Math.max(memory, rocks) : memory == 0 ? rocks : Math.min(memory, rocks);
        return best == 0
                ? Optional.empty()
                : recording.median(row, Recording.OURS, figure).map(ours -> moreIsBetter ? ours / best : best / ours);
    }

    static String publishedOf(String row) {
        return ALL.stream()
                .filter(headline -> headline.row.equals(row))
                .findFirst()
                .map(Headline::published)
                .orElse("none");
    }
}
