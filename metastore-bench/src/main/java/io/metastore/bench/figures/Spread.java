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
        boolean whole = isWhole(median) && isWhole(min) && isWhole(max);
        String low = text(min, whole);
        String high = text(max, whole);
        return low.equals(high) ? low : "%s (%s..%s)".formatted(text(median, whole), low, high);
    }

    /** Keeps about three significant digits, and no decimals of a whole number. */
    public static String text(double value) {
        return text(value, isWhole(value));
    }

    private static boolean isWhole(double value) {
        return value == Math.rint(value);
    }

    private static String text(double value, boolean whole) {
        if (!Double.isFinite(value)) {
            return "not measured";
        }
        double size = Math.abs(value);
        int decimals = size >= 100 || whole ? 0 : size >= 10 ? 1 : size >= 0.095 ? 2 : 3;
        return String.format(Locale.ROOT, "%,." + decimals + "f", value);
    }
}
