package io.metastore.server.config;

import io.metastore.server.config.value.Urls;
import java.net.SocketAddress;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A listening socket for clients or peers.
 *
 * @param address a TCP address (port 0 picks a free port) or a Unix domain socket
 * @param plain whether plaintext connections are accepted
 * @param tls whether TLS connections are accepted; the first byte distinguishes the two
 */
public record Listener(SocketAddress address, boolean plain, boolean tls, Traffic traffic) {
    /** The protocols that a socket serves. */
    public enum Traffic {
        GRPC_AND_HTTP,
        GRPC,
        HTTP,
        /** {@code /metrics} and health checks. */
        METRICS;

        public boolean hasGrpc() {
            return this == GRPC_AND_HTTP || this == GRPC;
        }

        public boolean hasHttp() {
            return this != GRPC;
        }
    }

    /** Returns the sockets for the URLs. An http and an https URL with the same address share one. */
    static List<Listener> sockets(List<URI> urls, Traffic traffic) {
        Map<SocketAddress, Listener> byAddress = new LinkedHashMap<>();
        for (URI url : urls) {
            for (SocketAddress address : Urls.addresses(url)) {
                byAddress.merge(
                        address,
                        new Listener(address, !TlsOptions.isTls(url), TlsOptions.isTls(url), traffic),
                        (one, other) ->
                                new Listener(address, one.plain() || other.plain(), one.tls() || other.tls(), traffic));
            }
        }
        return List.copyOf(byAddress.values());
    }
}
