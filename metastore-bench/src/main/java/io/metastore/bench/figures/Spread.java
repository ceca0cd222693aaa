package io.metastore.bench.figures;

import com.google.common.math.Quantiles;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** The values of one figure over all rounds. NaN stands for a figure that was not measured. */
public record Spread(double median, double min, double max) {
    public static Spread of(List<Double> values) {
        return values.isEmpty()
                ? new Spread(Double.NaN, Double.NaN, Double.NaN)
                : new Spread(Quantiles.median().compute(values), Collections.min(values), Collections.max(values));
    }

    /** Formats the median, followed by the range if there is one. */
    public String text() {
        return text(min).equals(text(max)) ? text(median) : "%s (%s..%s)".formatted(text(median), text(min), text(max));
    }

    /** Keeps about three significant digits, and no decimals of a whole number. */
    public static String text(double value) {
        if (!Double.isFinite(value)) {
            return "not measured";
        }
        double size = Math.abs(value);
        int decimals = size >= 100 || size == Math.rint(size) ? 0 : size >= 10 ? 1 : size >= 0.095 ? 2 : 3;
        return String.format(Locale.ROOT, "%,." + decimals + "f", value);
    }
}
