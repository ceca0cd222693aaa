package io.metastore.server.config;

import io.metastore.server.config.value.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Optional;

/**
 * The source address of the default route. A member advertises it when it listens on 0.0.0.0 and has no explicit
 * advertise URL (etcd: server/embed/config.go, UpdateDefaultClusterFromName).
 */
final class DefaultHost {
    private static final String ALL_ADDRESSES = "0.0.0.0";
    /** Addresses reserved for documentation (RFC 5737, RFC 3849), so they match only the default route. */
    private static final List<String> ROUTE_PROBE_ADDRESSES = List.of("198.51.100.1", "2001:db8::1");

    private DefaultHost() {}

    /** Substitutes the default host if the advertised URLs are the default and the first listen URL is 0.0.0.0. */
    static List<URI> advertised(Flag flag, List<URI> advertised, List<URI> listened) {
        Optional<HostPort> first = listened.stream().findFirst().flatMap(HostPort::of);
        boolean customized = !advertised.equals(List.of(URI.create(flag.defaultValue())));
        if (customized || first.isEmpty() || !first.get().host().equals(ALL_ADDRESSES)) {
            return advertised;
        }
        return address()
                .map(host ->
                        List.of(URI.create("http://" + host + ":" + first.get().port())))
                .orElse(advertised);
    }

    /** Returns empty without a default route. Connecting a UDP socket selects the route and sends nothing. */
    static Optional<String> address() {
        for (String other : ROUTE_PROBE_ADDRESSES) {
            try (DatagramSocket socket = new DatagramSocket()) {
                socket.connect(new InetSocketAddress(InetAddress.getAllByName(other)[0], 9));
                InetAddress own = socket.getLocalAddress();
                if (own != null && !own.isAnyLocalAddress() && !own.isLoopbackAddress()) {
                    String text = own.getHostAddress();
                    return Optional.of(own instanceof Inet6Address ? "[" + text.replaceAll("%.*", "") + "]" : text);
                }
            } catch (IOException | UncheckedIOException noRoute) {
                // No route for this address family.
            }
        }
        return Optional.empty();
    }
}
