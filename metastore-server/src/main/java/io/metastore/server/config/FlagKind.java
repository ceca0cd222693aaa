package io.metastore.server.config;

import io.metastore.server.config.value.GoDuration;
import io.metastore.server.config.value.Sizes;
import io.metastore.server.config.value.Urls;
import java.math.BigInteger;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The value type of a flag, with Go's syntax and error messages (Go: package flag; etcd: pkg/flags). */
public enum FlagKind {
    TEXT,
    /** A comma separated list. */
    LIST,
    /** A comma separated list of URLs. */
    URLS,
    /** A boolean. The flag without a value means {@code true}. */
    BOOL,
    /** A signed 64-bit integer. */
    INT,
    /** An unsigned 64-bit integer. */
    UINT,
    /** Such as {@code 300ms} or {@code 1h30m}. */
    DURATION,
    /** Feature gates: {@code Name=true,...}. */
    GATES,
    /** {@code new}, {@code existing} or {@code auto}. */
    CLUSTER_STATE,
    /** {@code exit} or {@code proxy}. */
    FALLBACK;

    static final String EXPECTED_DURATION = "a duration such as 30s, 1h30m or 7d";

    private static final String SYNTAX = "parse error";
    private static final String RANGE = "value out of range";
    static final int MAX_DIGITS = 80;
    private static final Pattern NUMBER = Pattern.compile("[-+]?(?:0[xX](?<hex>(?:_?[0-9a-fA-F])+)"
            + "|0[bB](?<binary>(?:_?[01])+)|0[oO]?(?<octal>(?:_?[0-7])+)|(?<decimal>0|[1-9](?:_?[0-9])*))");
    private static final Map<String, Integer> BASES = Map.of("hex", 16, "binary", 2, "octal", 8, "decimal", 10);

    /** Returns Go's error message for an invalid value, followed by a valid example, or empty. */
    Optional<String> problemWith(String flagName, String text) {
        return problemWith(Sizes.isSize(flagName) ? Sizes.forFlag(flagName, text) : text)
                .map(problem -> problem + "; expected " + expected(flagName));
    }

    /** Describes the values of a flag for an error message, with an example that the flag accepts. */
    String expected(String flagName) {
        if (Sizes.isSize(flagName)) {
            return Sizes.EXPECTED;
        }
        Flag flag = Flag.named(flagName).orElse(null);
        String byDefault = flag == null ? "" : flag.defaultValue();
        return switch (this) {
            case BOOL -> "true or false";
            case DURATION -> EXPECTED_DURATION;
            case INT, UINT -> integerOf(flag) + " such as " + (byDefault.matches("[1-9]\\d*") ? byDefault : "4");
            case URLS -> "URLs such as http://10.0.0.1:" + (flagName.contains("peer") ? "2380" : "2379");
            case GATES -> "gates such as InitialCorruptCheck=true";
            case TEXT, LIST, CLUSTER_STATE, FALLBACK -> "a value such as " + byDefault;
        };
    }

    /** Names the unit of the flags that look as if they took a duration. */
    private static String integerOf(@Nullable Flag flag) {
        if (flag == Flag.HEARTBEAT_INTERVAL || flag == Flag.ELECTION_TIMEOUT) {
            return "an integer of milliseconds";
        }
        return flag == Flag.AUTH_TOKEN_TTL ? "an integer of seconds" : "an integer";
    }

    private Optional<String> problemWith(String text) {
        return switch (this) {
            case TEXT, LIST -> Optional.empty();
            case URLS -> Urls.problemWith(text);
            case BOOL -> asBool(text).isPresent() ? Optional.empty() : Optional.of(SYNTAX);
            case INT -> number(text, true);
            case UINT -> number(text, false);
            case DURATION ->
                GoDuration.parse(text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text)
                                .isPresent()
                        ? Optional.empty()
                        : Optional.of(SYNTAX);
            case GATES -> FeatureGates.problemWith(text);
            case CLUSTER_STATE -> oneOf(Set.of("new", "existing", "auto"), text);
            case FALLBACK -> oneOf(Set.of("exit", "proxy"), text);
        };
    }

    /** Converts numbers and sizes to decimal, and normalizes durations and URL lists. An invalid value stays invalid. */
    String plain(String flagName, String value) {
        String text = Sizes.isSize(flagName) ? Sizes.forFlag(flagName, value) : value;
        return switch (this) {
            case INT, UINT -> numberIn(text).map(BigInteger::toString).orElse(text);
            case DURATION -> text.startsWith("+") ? text.substring(1) : text;
            case URLS -> String.join(",", Urls.split(text));
            default -> text;
        };
    }

    /** Accepts 0x1f, 0b11, 017 and 8_000_000 too (Go: strconv.ParseInt with base 0). */
    static Optional<BigInteger> numberIn(String text) {
        Matcher number = NUMBER.matcher(text);
        if (text.length() > MAX_DIGITS || !number.matches()) {
            return Optional.empty();
        }
        for (Map.Entry<String, Integer> base : BASES.entrySet()) {
            String digits = number.group(base.getKey());
            if (digits != null) {
                BigInteger value = new BigInteger(digits.replace("_", ""), base.getValue());
                return Optional.of(text.startsWith("-") ? value.negate() : value);
            }
        }
        return Optional.empty();
    }

    /** Parses a boolean (Go: strconv.ParseBool). */
    static Optional<Boolean> asBool(String text) {
        return switch (text) {
            case "true", "t", "T", "TRUE", "True", "1" -> Optional.of(true);
            case "false", "f", "F", "FALSE", "False", "0" -> Optional.of(false);
            default -> Optional.empty();
        };
    }

    private static Optional<String> oneOf(Set<String> words, String text) {
        return words.contains(text) ? Optional.empty() : Optional.of("invalid value");
    }

    private static Optional<String> number(String text, boolean signed) {
        Optional<BigInteger> read = numberIn(text);
        if (read.isEmpty() || (!signed && !Character.isDigit(text.charAt(0)))) {
            return Optional.of(SYNTAX);
        }
        BigInteger number = read.get();
        boolean fits = signed ? number.bitLength() < Long.SIZE : number.bitLength() <= Long.SIZE;
        return fits ? Optional.empty() : Optional.of(RANGE);
    }
}
