package io.metastore.server.internal.member.startup;

import com.google.common.collect.Streams;
import com.google.common.net.InetAddresses;
import io.metastore.server.config.Listener;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.util.ArrayList;
import java.util.List;

/** Resolves port 0 in URLs. */
public final class BoundPorts {
    private BoundPorts() {}

    /** Replaces each port 0 with the port bound for the URL's host, or else with the first bound port. */
    static List<URI> in(List<URI> urls, List<SocketAddress> bound) {
        List<InetSocketAddress> ports = new ArrayList<>();
        for (SocketAddress address : bound) {
            if (address instanceof InetSocketAddress port) {
                ports.add(port);
            }
        }
        return urls.stream()
                .map(url -> url.getPort() == 0 && !ports.isEmpty() ? withPort(url, ports) : url)
                .toList();
    }

    private static URI withPort(URI url, List<InetSocketAddress> ports) {
        int port = ports.stream()
                .filter(address -> address.getAddress().getHostAddress().equals(url.getHost()))
                .findFirst()
                .orElse(ports.getFirst())
                .getPort();
        return URI.create(url.getScheme() + "://" + url.getHost() + ":" + port);
    }

    /** Returns the URL of each gRPC listener. {@code bound} has their addresses in the same order. */
    public static List<URI> urls(List<Listener> listeners, List<SocketAddress> bound) {
        return Streams.zip(
                        listeners.stream().filter(listener -> listener.traffic().hasGrpc()),
                        bound.stream(),
                        BoundPorts::url)
                .toList();
    }

    private static URI url(Listener listener, SocketAddress address) {
        if (address instanceof InetSocketAddress inet) {
            return URI.create((listener.plain() ? "http://" : "https://") + InetAddresses.toUriString(inet.getAddress())
                    + ":" + inet.getPort());
        }
        return URI.create((listener.plain() ? "unix://" : "unixs://")
                + ((UnixDomainSocketAddress) address).getPath().toUri().getRawPath());
    }
}
