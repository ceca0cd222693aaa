package io.metastore.server.internal.member.startup;

import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.net.admission.Admission;
import io.metastore.server.internal.services.grpc.AddressReservation;
import io.metastore.server.internal.services.grpc.GrpcServer;
import io.metastore.server.internal.services.grpc.Services;
import io.metastore.server.internal.services.http.WaitingEndpoint;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Serves the metrics listeners while a server waits to become a member, so that its liveness probe passes. */
final class WaitingProbes implements AutoCloseable {
    private @Nullable GrpcServer server;

    void start(ServerConfig config, ClientListeners listeners, String threadPrefix) throws IOException {
        AddressReservation metrics = listeners.metrics();
        if (metrics.listeners().isEmpty() || server != null) {
            return;
        }
        GrpcServer.Settings settings = new GrpcServer.Settings(
                threadPrefix,
                metrics,
                1,
                config.bounds().connectionsPerAddress(),
                "",
                1,
                () -> UnpooledByteBufAllocator.DEFAULT,
                Services.transportLimitBytes(config),
                new Admission(new MemoryAccount(MemoryBudget.of(config).clientBytes()), Services.sizeLimit(config)),
                config.maxConcurrentStreams(),
                config.keepAlive(),
                config.reusePort());
        WaitingEndpoint http = new WaitingEndpoint();
        server = GrpcServer.start(
                settings.ofMetrics(metrics),
                List.of(),
                new GrpcServer.Front(listeners.tls(), null, http, http),
                () -> false);
    }

    /** Releases the ports for the member's own listeners. Idempotent. */
    @Override
    public void close() {
        if (server != null) {
            server.close();
            server = null;
        }
    }
}
