package io.metastore.bench.measure;

import java.util.Locale;

/** Formats numbers with about three significant digits. NaN stands for a figure that was not measured. */
public final class Numbers {
    public static final String NOT_MEASURED = "not measured";

    private Numbers() {}

    /** Rounds to three decimals. */
    public static double rounded(double value) {
        return Double.isNaN(value) ? value : Math.round(value * 1000) / 1000.0;
    }

    public static String text(double value) {
        double size = Math.abs(value);
        String format = size >= 100 || value == 0 ? "%,.0f" : size >= 10 ? "%.1f" : size >= 0.095 ? "%.2f" : "%.3f";
        return format(format, value);
    }

    @SuppressWarnings("AnnotateFormatMethod")
    public static String format(String format, double value) {
        return Double.isNaN(value) ? NOT_MEASURED : String.format(Locale.ROOT, format, value);
    }

    /** Formats the median, followed by the range if there is one. */
    public static String text(Spread spread) {
        return Double.compare(spread.min(), spread.max()) == 0
                ? text(spread.median())
                : "%s (%s..%s)".formatted(text(spread.median()), text(spread.min()), text(spread.max()));
    }
}
