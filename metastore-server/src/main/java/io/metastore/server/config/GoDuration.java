package io.metastore.server.config;

import java.time.Duration;
import java.util.Optional;

/**
 * Keeps programs that were written against an earlier release working.
 *
 * @deprecated use {@link io.metastore.server.config.value.GoDuration}
 */
@Deprecated
public final class GoDuration {
    private GoDuration() {}

    public static Optional<Duration> parse(String text) {
        return io.metastore.server.config.value.GoDuration.parse(text);
    }
}
