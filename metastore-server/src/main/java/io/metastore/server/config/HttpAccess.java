package io.metastore.server.config;

import java.util.Set;

/**
 * Access control for HTTP requests on client ports.
 *
 * @param corsOrigins allowed CORS origins; empty or an asterisk allows all
 * @param hostWhitelist allowed Host headers without TLS; empty or an asterisk allows all
 * @param gateway whether the JSON gateway is enabled
 * @param console whether the web console is enabled
 */
public record HttpAccess(Set<String> corsOrigins, Set<String> hostWhitelist, boolean gateway, boolean console) {
    public HttpAccess {
        corsOrigins = Set.copyOf(corsOrigins);
        hostWhitelist = Set.copyOf(hostWhitelist);
    }

    /** Leaves the console disabled. */
    public HttpAccess(Set<String> corsOrigins, Set<String> hostWhitelist, boolean gateway) {
        this(corsOrigins, hostWhitelist, gateway, false);
    }
}
