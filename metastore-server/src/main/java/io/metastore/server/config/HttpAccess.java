package io.metastore.server.config;

import java.util.Set;

/**
 * Access control for HTTP requests on client ports.
 *
 * @param corsOrigins allowed CORS origins; empty or an asterisk allows all
 * @param hostWhitelist allowed Host headers without TLS; empty or an asterisk allows all
 * @param gateway whether the JSON gateway is enabled
 */
public record HttpAccess(Set<String> corsOrigins, Set<String> hostWhitelist, boolean gateway) {
    public HttpAccess {
        corsOrigins = Set.copyOf(corsOrigins);
        hostWhitelist = Set.copyOf(hostWhitelist);
    }
}
