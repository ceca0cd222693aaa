package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.config.value.GoDuration;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.Locale;

/** Parses a time with an offset, a Unix time or an age. It never guesses a zone. */
final class TimeArgument {
    private static final DateTimeFormatter WITH_OFFSET = new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .appendValue(ChronoField.YEAR, 4)
            .appendPattern("-MM-dd'T'")
            .append(DateTimeFormatter.ISO_LOCAL_TIME)
            .parseLenient() // also +01:00 and +0100
            .appendOffset("+HH", "Z")
            .toFormatter(Locale.ROOT)
            .withResolverStyle(ResolverStyle.STRICT);
    private static final String AGO = " ago";

    private TimeArgument() {}

    /** @throws IllegalArgumentException with a message for the operator */
    static Instant parse(String argument, Instant now) {
        String text = argument.strip();
        try {
            if (text.matches("@\\d{1,11}")) {
                return Instant.ofEpochSecond(Long.parseLong(text.substring(1)));
            }
            if (text.endsWith(AGO)) {
                return now.minus(GoDuration.parse(text.substring(0, text.length() - AGO.length()))
                        .orElseThrow(() -> new DateTimeException("not a duration")));
            }
            return WITH_OFFSET.parse(text.replace(' ', 'T'), Instant::from);
        } catch (DateTimeException invalid) {
            throw new IllegalArgumentException(
                    "expected a time with a zone, such as 2026-01-31T09:30:00Z, @1769851800 or '10m ago', found "
                            + argument,
                    invalid);
        }
    }
}
