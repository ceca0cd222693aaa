package io.metastore.bench.measure;

import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Checks numbers, and formats them with about three significant digits. NaN stands for a figure that was not measured. */
public final class Numbers {
    public static final String NOT_MEASURED = "not measured";

    private Numbers() {}

    /** Throws an IllegalArgumentException unless the value is in the range, or null for an option that is not set. */
    public static void requireRange(String name, @Nullable Number value, Number min, Number max) {
        if (value != null && !(value.doubleValue() >= min.doubleValue() && value.doubleValue() <= max.doubleValue())) {
            throw new IllegalArgumentException(name + " must be " + min + " to " + max + ", not " + value);
        }
    }

    /** Converts an option's value. Throws an IllegalArgumentException if it is negative or exceeds a day. */
    public static Duration duration(double seconds) {
        if (!(seconds >= 0 && seconds <= 86_400)) {
            throw new IllegalArgumentException("duration out of range, in seconds: " + seconds);
        }
        return Duration.ofNanos((long) (seconds * 1e9));
    }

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
