package io.metastore.server.config;

import io.metastore.internal.remote.Endpoint;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The source cluster of a standby, and the credentials for it.
 *
 * @param endpoints client URLs, each with scheme and port
 * @param user empty to send no password
 */
public record StandbyConfig(
        List<String> endpoints,
        Optional<Path> trustedCa,
        Optional<Path> certificate,
        Optional<Path> key,
        String user,
        Optional<Path> passwordFile,
        Duration verifyInterval) {
    private static final Duration MIN_VERIFY_INTERVAL = Duration.ofMillis(100);

    public StandbyConfig {
        endpoints = List.copyOf(endpoints);
    }

    /** Returns empty without {@code --standby-of}. */
    static Optional<StandbyConfig> from(TypedOptions typed) {
        String listed = typed.options().get(Flag.STANDBY_OF);
        if (listed.isEmpty()) {
            return Optional.empty();
        }
        requireTogether(typed, Flag.STANDBY_CERT, Flag.STANDBY_KEY);
        requireTogether(typed, Flag.STANDBY_USER, Flag.STANDBY_PASSWORD_FILE);
        Optional<Path> trustedCa = typed.path(Flag.STANDBY_CACERT);
        Optional<Path> certificate = typed.path(Flag.STANDBY_CERT);
        List<String> endpoints = new ArrayList<>();
        try {
            Endpoint.parseList(listed, trustedCa.isPresent() || certificate.isPresent())
                    .forEach(endpoint -> endpoints.add(endpoint.toString()));
        } catch (IllegalArgumentException invalid) {
            typed.problems().add("--standby-of: " + invalid.getMessage());
        }
        Duration interval = typed.duration(Flag.STANDBY_VERIFY_INTERVAL);
        if (interval.compareTo(MIN_VERIFY_INTERVAL) < 0) {
            typed.problems().add("--standby-verify-interval: expected a duration of at least 100ms, such as 5m");
        }
        return Optional.of(new StandbyConfig(
                endpoints,
                trustedCa,
                certificate,
                typed.path(Flag.STANDBY_KEY),
                typed.options().get(Flag.STANDBY_USER),
                typed.path(Flag.STANDBY_PASSWORD_FILE),
                interval));
    }

    private static void requireTogether(TypedOptions typed, Flag one, Flag other) {
        if (typed.options().get(one).isEmpty() != typed.options().get(other).isEmpty()) {
            typed.problems().add("--%s and --%s must be set together".formatted(one.flagName(), other.flagName()));
        }
    }
}
