package io.metastore.server.config;

import java.util.Set;
import java.util.stream.Stream;

/**
 * Access control for HTTP requests on client ports.
 *
 * @param corsOrigins allowed CORS origins; an asterisk allows all, as does an empty set without the console
 * @param hostWhitelist allowed Host headers without TLS; empty or an asterisk allows all
 * @param gateway whether the JSON gateway is enabled
 * @param console whether the web console is enabled
 * @param consoleReadOnly whether the console refuses writes
 */
public record HttpAccess(
        Set<String> corsOrigins, Set<String> hostWhitelist, boolean gateway, boolean console, boolean consoleReadOnly) {
    public HttpAccess {
        corsOrigins = Set.copyOf(corsOrigins);
        hostWhitelist = Set.copyOf(hostWhitelist);
    }

    /** Lets the console write. */
    public HttpAccess(Set<String> corsOrigins, Set<String> hostWhitelist, boolean gateway, boolean console) {
        this(corsOrigins, hostWhitelist, gateway, console, false);
    }

    /** Leaves the console disabled. */
    public HttpAccess(Set<String> corsOrigins, Set<String> hostWhitelist, boolean gateway) {
        this(corsOrigins, hostWhitelist, gateway, false);
    }

    static HttpAccess from(TypedOptions typed) {
        Options options = typed.options();
        boolean console = typed.bool(Flag.ENABLE_CONSOLE);
        // The console puts client certificates into browsers, where any page could use them under the default of "*".
        String origins = console && !options.isSet(Flag.CORS) ? "" : options.get(Flag.CORS);
        return new HttpAccess(
                names(origins),
                names(options.get(Flag.HOST_WHITELIST)),
                typed.bool(Flag.ENABLE_GRPC_GATEWAY),
                console,
                typed.bool(Flag.CONSOLE_READ_ONLY));
    }

    private static Set<String> names(String list) {
        return list.isEmpty()
                ? Set.of()
                : Set.copyOf(Stream.of(list.split(",")).map(String::strip).toList());
    }
}
