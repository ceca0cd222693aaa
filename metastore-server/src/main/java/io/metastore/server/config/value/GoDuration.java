package io.metastore.server.config.value;

import java.math.BigInteger;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses Go durations such as {@code 300ms}, {@code 1.5h} and {@code 2h45m}. Unlike Go, also accepts days of 24 hours: {@code 7d}. */
public final class GoDuration {
    private static final Pattern PART = Pattern.compile("(\\d+(?:\\.\\d*)?|\\.\\d+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h|d)");
    /** Matching and converting digits take quadratic time. */
    private static final int MAX_LENGTH = 80;

    private static final Map<String, Long> NANOS = Map.of(
            "ns", 1L,
            "us", 1_000L,
            "\u00b5s", 1_000L, // the micro sign
            "\u03bcs", 1_000L, // the Greek letter
            "ms", 1_000_000L,
            "s", 1_000_000_000L,
            "m", 60_000_000_000L,
            "h", 3_600_000_000_000L,
            "d", 86_400_000_000_000L);

    private GoDuration() {}

    /** Returns empty if the duration is malformed, negative, or overflows 63 bits of nanoseconds. */
    public static Optional<Duration> parse(String text) {
        if (text.equals("0")) {
            return Optional.of(Duration.ZERO);
        }
        if (text.length() > MAX_LENGTH) {
            return Optional.empty();
        }
        Matcher part = PART.matcher(text);
        BigInteger nanos = BigInteger.ZERO;
        int end = 0;
        while (part.find() && part.start() == end) {
            Long unit = NANOS.get(part.group(2));
            if (unit == null) {
                return Optional.empty();
            }
            nanos = nanos.add(times(part.group(1), unit));
            end = part.end();
        }
        if (end == 0 || end != text.length() || nanos.bitLength() >= Long.SIZE) {
            return Optional.empty();
        }
        return Optional.of(Duration.ofNanos(nanos.longValue()));
    }

    /** Rounds down, as Go does. Avoids BigDecimal, whose static initializer on JDK 25 delays every start. */
    private static BigInteger times(String decimal, long unit) {
        int point = decimal.indexOf('.');
        return new BigInteger(decimal.replace(".", ""))
                .multiply(BigInteger.valueOf(unit))
                .divide(BigInteger.TEN.pow(point < 0 ? 0 : decimal.length() - point - 1));
    }
}
