package io.metastore.bench.runner;

import io.metastore.bench.driver.LoadResult;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Two consecutive windows, one on each server. A ratio is the second server's figure divided by the first's. */
public record Alternation(LoadResult first, LoadResult second) {

    /** Returns the ratio of a figure's means, or 0 if the denominator is 0. */
    public static double ratio(List<Alternation> alternations, ToDoubleFunction<LoadResult> figure) {
        double denominator = alternations.stream()
                .map(Alternation::first)
                .mapToDouble(figure)
                .sum();
        double numerator = alternations.stream()
                .map(Alternation::second)
                .mapToDouble(figure)
                .sum();
        return denominator == 0 ? 0 : numerator / denominator;
    }

    /** Returns the higher of the two windows' CPU shares used by other processes. */
    public double foreignShare() {
        return Math.max(first.cpu().foreignShare(), second.cpu().foreignShare());
    }
}
