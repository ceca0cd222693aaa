package io.metastore.bench.runner;

import io.metastore.bench.driver.LoadResult;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Two windows, one right after the other; ratios are the second to the first. */
public record Alternation(LoadResult first, LoadResult second) {

    /** Of a figure's means in these alternations; 0 where that of the first side is. */
    public static double ratio(List<Alternation> some, ToDoubleFunction<LoadResult> figure) {
        double below = some.stream().map(Alternation::first).mapToDouble(figure).sum();
        double above =
                some.stream().map(Alternation::second).mapToDouble(figure).sum();
        return below == 0 ? 0 : above / below;
    }

    /** The share of the machine that others used in the worse of the two. */
    public double foreignShare() {
        return Math.max(first.cpu().foreignShare(), second.cpu().foreignShare());
    }
}
