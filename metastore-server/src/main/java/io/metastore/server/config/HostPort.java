package io.metastore.server.config;

import java.net.URI;
import java.util.Optional;

/**
 * Keeps programs that were written against an earlier release working.
 *
 * @deprecated use {@link io.metastore.server.config.value.HostPort}
 */
@Deprecated
public record HostPort(String host, int port) {
    public static Optional<HostPort> of(URI url) {
        return io.metastore.server.config.value.HostPort.of(url)
                .map(parsed -> new HostPort(parsed.host(), parsed.port()));
    }
}
