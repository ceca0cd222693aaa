package io.metastore.server.internal.member.startup;

import io.metastore.server.config.Listener;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.net.tls.ServerTls;
import io.metastore.server.internal.services.grpc.AddressReservation;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The addresses and certificates of the client and metrics listeners. They are acquired before a member writes its identity
 * or its log, so that a first start with a busy port or a bad certificate does not bootstrap a cluster.
 *
 * @param tls null if no listener uses TLS
 */
record ClientListeners(
        AddressReservation clients,
        AddressReservation metrics,
        @Nullable ServerTls tls) {

    static ClientListeners reserve(ServerConfig config, Closer closer) throws IOException {
        List<Listener> all = config.clients().listeners();
        List<Listener> metrics =
                all.stream().filter(ClientListeners::isForMetrics).toList();
        List<Listener> clients =
                all.stream().filter(listener -> !isForMetrics(listener)).toList();
        return new ClientListeners(
                closer.register(AddressReservation.of(clients, config.reusePort())),
                closer.register(AddressReservation.of(metrics, config.reusePort())),
                all.stream().anyMatch(Listener::tls)
                        ? ServerTls.load(config.clients().tls(), Runnable::run)
                        : null);
    }

    private static boolean isForMetrics(Listener listener) {
        return listener.traffic() == Listener.Traffic.METRICS;
    }
}
