package io.metastore.bench.report;

import io.metastore.bench.scenario.WorkloadScenario;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Which row to measure once more: that whose ratio a second run would be least likely to find again. */
final class Repetition {
    /** If rounds are independent, 15 % between two runs is then nearly three standard errors of their difference. */
    static final double STEADY = 0.035;

    /** So that a row which never settles leaves time to the others. */
    static final int MOST_ROUNDS = 60;

    /** Of the logarithm of one round's ratio, in the middle of all rows on two shared cores. */
    private static final double USUAL_DEVIATION = 0.15;
    /** A few rounds may agree by chance: so many of the usual deviation count beside them. */
    private static final int ASSUMED_ROUNDS = 2;
    /** A median's standard error to a mean's, of a normal distribution. */
    private static final double MEDIAN_TO_MEAN = Math.sqrt(Math.PI / 2);

    private Repetition() {}

    /** Empty if each is steady, has failed, has no ratios that could scatter, or has had its most rounds. */
    static Optional<WorkloadScenario> next(List<WorkloadScenario> rows, Recording recording) {
        return rows.stream()
                .filter(row -> !recording.hasFailed(row.id()))
                .filter(row -> recording.runs(row.id(), Recording.OURS).size() + row.rounds() <= MOST_ROUNDS)
                .filter(row -> uncertainty(row, recording) > STEADY)
                .max(Comparator.comparingDouble(row -> uncertainty(row, recording)));
    }

    /** The standard error of the median ratio of the rates, as a share of it; 0 with fewer than two ratios. */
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
        double variance = (squares + ASSUMED_ROUNDS * Math.pow(USUAL_DEVIATION, 2)) / (rounds - 1 + ASSUMED_ROUNDS);
        return MEDIAN_TO_MEAN * Math.sqrt(variance / rounds);
    }
}
