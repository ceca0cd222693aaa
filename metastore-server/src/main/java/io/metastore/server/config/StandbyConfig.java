package io.metastore.server.config;

import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.tls.ServerUris;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The source cluster of a standby, and the credentials for it.
 *
 * @param endpoints client URLs, each with scheme and port
 * @param revocationLists the member's {@code --client-crl-file}, which covers the source too
 * @param user empty to send no password
 * @param serverUris the URIs that identify the source's members in place of their hosts; empty to verify the hosts
 */
public record StandbyConfig(
        List<String> endpoints,
        Optional<Path> trustedCa,
        Optional<Path> revocationLists,
        Optional<Path> certificate,
        Optional<Path> key,
        String user,
        Optional<Path> passwordFile,
        Duration verifyInterval,
        List<String> serverUris) {
    private static final Duration MIN_VERIFY_INTERVAL = Duration.ofMillis(100);

    public StandbyConfig {
        endpoints = List.copyOf(endpoints);
        serverUris = List.copyOf(serverUris);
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
        List<String> serverUris = serverUris(typed);
        List<String> endpoints = new ArrayList<>();
        try {
            Endpoint.parseList(listed, trustedCa.isPresent() || certificate.isPresent() || !serverUris.isEmpty())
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
                typed.path(Flag.CLIENT_CRL_FILE),
                certificate,
                typed.path(Flag.STANDBY_KEY),
                typed.options().get(Flag.STANDBY_USER),
                typed.path(Flag.STANDBY_PASSWORD_FILE),
                interval,
                serverUris));
    }

    private static List<String> serverUris(TypedOptions typed) {
        String listed = typed.options().get(Flag.STANDBY_SERVER_URI);
        try {
            return listed.isEmpty() ? List.of() : ServerUris.validated(TlsOptions.items(listed));
        } catch (IllegalArgumentException invalid) {
            typed.problems().add("--standby-server-uri: " + invalid.getMessage());
            return List.of();
        }
    }

    private static void requireTogether(TypedOptions typed, Flag one, Flag other) {
        if (typed.options().get(one).isEmpty() != typed.options().get(other).isEmpty()) {
            typed.problems().add("--%s and --%s must be set together".formatted(one.flagName(), other.flagName()));
        }
    }
}
