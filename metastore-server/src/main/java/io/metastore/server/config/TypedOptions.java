package io.metastore.server.config;

import io.metastore.server.config.value.GoDuration;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Typed access to the options. An invalid value is added to {@code problems} and replaced by a placeholder, so that
 * validation can continue and report all errors together.
 */
record TypedOptions(Options options, List<String> problems) {

    /** Parses a boolean in Go's syntax. */
    boolean bool(Flag flag) {
        return FlagKind.asBool(options.get(flag)).orElseGet(() -> {
            problems.add("--%s: expected true or false, found %s".formatted(flag.flagName(), options.get(flag)));
            return false;
        });
    }

    Duration duration(Flag flag) {
        return GoDuration.parse(options.get(flag)).orElseGet(() -> {
            problems.add("--%s: expected a non-negative duration such as 30s, found %s"
                    .formatted(flag.flagName(), options.get(flag)));
            return Duration.ZERO;
        });
    }

    /** Parses an integer from 0 to {@code max}; 0 selects the flag's default. */
    long orDefault(Flag flag, long max) {
        long number = between(flag, 0, max);
        return number == 0 ? Long.parseLong(flag.defaultValue()) : number;
    }

    /** Parses an integer within inclusive bounds. */
    long between(Flag flag, long min, long max) {
        String text = options.get(flag);
        try {
            long number = Long.parseLong(text);
            if (number >= min && number <= max) {
                return number;
            }
            problems.add(
                    String.format(Locale.ROOT, "--%s: %d is not between %d and %d", flag.flagName(), number, min, max));
        } catch (NumberFormatException notANumber) {
            problems.add(
                    "--%s: not %s: %s".formatted(flag.flagName(), flag.kind().expected(flag.flagName()), text));
        }
        return Math.max(min, 1);
    }

    /** Returns empty if the flag is empty or invalid. */
    Optional<Path> path(Flag flag) {
        try {
            return Optional.of(options.get(flag))
                    .filter(text -> !text.isEmpty())
                    .map(Path::of);
        } catch (InvalidPathException invalid) {
            problems.add("--" + flag.flagName() + ": " + invalid.getMessage());
            return Optional.empty();
        }
    }
}
