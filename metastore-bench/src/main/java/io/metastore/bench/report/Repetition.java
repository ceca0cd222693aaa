package io.metastore.bench.report;

import io.metastore.bench.scenario.WorkloadScenario;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Chooses the row whose ratio has the highest standard error, so that it gets more rounds. */
final class Repetition {
    /** At this relative error, a difference of 15 % between two reports is about three standard errors. */
    static final double TARGET_ERROR = 0.035;

    /** Keeps a row that never converges from using the whole time budget. */
    static final int MAX_ROUNDS = 60;

    /** The standard deviation of the log ratio per round, for a typical row on two shared cores. */
    private static final double TYPICAL_DEVIATION = 0.15;
    /** The weight of the typical deviation, in rounds. Without it, a few rounds could agree by chance. */
    private static final int ASSUMED_ROUNDS = 2;
    /** The standard error of the median divided by that of the mean, for a normal distribution. */
    private static final double MEDIAN_TO_MEAN = Math.sqrt(Math.PI / 2);

    private Repetition() {}

    /** Returns empty if every row has converged, failed, reached the round limit or has fewer than two ratios. */
    static Optional<WorkloadScenario> next(List<WorkloadScenario> rows, Recording recording) {
        return rows.stream()
                .filter(row -> !recording.hasFailed(row.id()))
                .filter(row -> recording.runs(row.id(), Recording.OURS).size() + row.rounds() <= MAX_ROUNDS)
                .filter(row -> uncertainty(row, recording) > TARGET_ERROR)
                .max(Comparator.comparingDouble(row -> uncertainty(row, recording)));
    }

    /** Returns the relative standard error of the median throughput ratio, or 0 with fewer than two ratios. */
    private static double uncertainty(WorkloadScenario row, Recording recording) {
        List<Double> ratios = recording.ratios(row.id(), Figure.PER_SECOND);
        int rounds = ratios.size();
        if (rounds < 2) {
            return 0;
        }
        double mean = ratios.stream().mapToDouble(Math::log).sum() / rounds;
        double squares = ratios.stream()
                .mapToDouble(ratio -> Math.pow(Math.log(ratio) - mean, 2))
                .sum();
        double variance = (squares + ASSUMED_ROUNDS * Math.pow(TYPICAL_DEVIATION, 2)) / (rounds - 1 + ASSUMED_ROUNDS);
        return MEDIAN_TO_MEAN * Math.sqrt(variance / rounds);
    }
}
