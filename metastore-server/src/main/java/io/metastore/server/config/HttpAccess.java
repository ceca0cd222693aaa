package io.metastore.server.config;

import java.util.Set;
import java.util.stream.Stream;

/**
 * Access control for HTTP requests on client ports.
 *
 * @param corsOrigins the foreign origins whose pages may call the member; an asterisk allows all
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

    static HttpAccess from(TypedOptions typed) {
        Options options = typed.options();
        return new HttpAccess(
                names(options.get(Flag.CORS)),
                names(options.get(Flag.HOST_WHITELIST)),
                typed.bool(Flag.ENABLE_GRPC_GATEWAY),
                typed.bool(Flag.ENABLE_CONSOLE),
                typed.bool(Flag.CONSOLE_READ_ONLY));
    }

    private static Set<String> names(String list) {
        return list.isEmpty()
                ? Set.of()
                : Set.copyOf(Stream.of(list.split(",")).map(String::strip).toList());
    }
}
