package io.metastore.server.config.value;

import java.math.BigInteger;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sizes with units. As in GNU coreutils, {@code M} and {@code MiB} are powers of 1024, and {@code MB} is a power of 1000.
 * {@code bin/metastore} accepts the same syntax.
 */
public final class Sizes {
    public static final String EXPECTED = "a size such as 512MiB or 2GB";
    public static final long MIB = 1 << 20;

    private static final Pattern SIZE =
            Pattern.compile("(?<whole>\\d{1,18})(?:\\.(?<fraction>\\d{1,6}))? *(?:(?<prefix>[kmgt])(?<suffix>i?b?)|b)");

    private Sizes() {}

    public static boolean isSize(String flagName) {
        return flagName.endsWith("-bytes") || flagName.endsWith("-megabytes") || flagName.equals("memory-budget");
    }

    /** Converts a size with a unit to the flag's own unit. Returns any other text stripped. */
    public static String forFlag(String flagName, String text) {
        return parse(text, flagName.endsWith("-megabytes") ? MIB : 1)
                .map(BigInteger::toString)
                .orElse(text.strip());
    }

    /** Returns the size in multiples of {@code unitBytes}. It rounds up, because 0 often means unlimited. */
    public static Optional<BigInteger> parse(String text, long unitBytes) {
        Matcher size = SIZE.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (!size.matches()) {
            return Optional.empty();
        }
        String fraction = size.group("fraction") == null ? "" : size.group("fraction");
        int power = size.group("prefix") == null ? 0 : "kmgt".indexOf(size.group("prefix")) + 1;
        BigInteger factor = BigInteger.valueOf("b".equals(size.group("suffix")) ? 1000 : 1024)
                .pow(power);
        BigInteger scaled = new BigInteger(size.group("whole") + fraction).multiply(factor);
        BigInteger divisor = BigInteger.TEN.pow(fraction.length()).multiply(BigInteger.valueOf(unitBytes));
        return Optional.of(scaled.add(divisor).subtract(BigInteger.ONE).divide(divisor));
    }
}
