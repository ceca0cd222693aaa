package io.metastore.internal.remote;

import com.google.common.net.InetAddresses;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One of the addresses of an endpoint.
 *
 * @param ip null if the JVM's HTTP proxy resolves the name
 */
record Address(Endpoint endpoint, @Nullable InetAddress ip) {
    /** Blocks for DNS. The JVM's preferred family comes first, and each family is shuffled to spread clients over the members. */
    static List<Address> resolve(Endpoint endpoint) throws UnknownHostException {
        if (isProxied(endpoint)) {
            return List.of(new Address(endpoint, null));
        }
        List<Address> addresses = new ArrayList<>();
        for (InetAddress named : InetAddress.getAllByName(endpoint.host())) {
            // Drops the name, because gRPC rejects one with an underscore.
            addresses.add(new Address(endpoint, InetAddress.getByName(named.getHostAddress())));
        }
        Address preferred = addresses.get(0);
        Collections.shuffle(addresses);
        addresses.sort(Comparator.comparing(address -> !address.hasFamilyOf(preferred)));
        return List.copyOf(addresses);
    }

    private static boolean isProxied(Endpoint endpoint) {
        ProxySelector selector = ProxySelector.getDefault();
        URI uri = URI.create("https://" + endpoint.host() + ":" + endpoint.port());
        return selector != null
                && uri.getHost() != null
                && selector.select(uri).stream().limit(1).anyMatch(proxy -> proxy.type() != Proxy.Type.DIRECT);
    }

    boolean hasFamilyOf(Address other) {
        return (ip instanceof Inet6Address) == (other.ip instanceof Inet6Address);
    }

    @Override
    public String toString() {
        return ip == null || InetAddresses.isUriInetAddress(endpoint.host())
                ? endpoint.toString()
                : endpoint + " (" + InetAddresses.toAddrString(ip) + ")";
    }
}
