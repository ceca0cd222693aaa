package io.metastore.server.internal.member.startup;

import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.replication.LeaderOutlook;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.services.gateway.Gateway;
import io.metastore.server.internal.services.grpc.GrpcServer;
import io.metastore.server.internal.services.grpc.concurrency.WaitingCalls;
import io.metastore.server.internal.services.grpc.watch.WatchService;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** A member's client services, which are built but do not listen yet. */
record ClientServers(
        ClientListeners listeners,
        GrpcServer.Settings settings,
        List<ServerServiceDefinition> services,
        WaitingCalls waiting,
        WatchService watches,
        GrpcServer.Front front,
        ManagedChannel loopback,
        LeaderOutlook outlook,
        Closer closer) {
    private static final long GATEWAY_WARMUP_DELAY_SECONDS = 1;

    /** Opens the metrics listeners. They need no leader, so liveness probes pass while the member waits for peers. */
    void serveMetrics(BooleanSupplier failed) throws IOException {
        if (!listeners.metrics().listeners().isEmpty()) {
            closer.register(GrpcServer.start(settings.ofMetrics(listeners.metrics()), List.of(), front, failed));
        }
    }

    /** Opens the client listeners. */
    RunningMember serve(ServerConfig config, Replica replica, MemberThreads threads, BooleanSupplier failed)
            throws IOException {
        GrpcServer grpc = closer.register(GrpcServer.start(settings, services, waiting, front, failed));
        grpc.drainWhile(() -> !failed.getAsBoolean() && outlook.hasOrAwaitsLeader(), config.requestTimeout());
        grpc.notifyWatchesWith(watches::sendFinalProgress);
        if (config.http().gateway() && !listeners.clients().listeners().isEmpty()) {
            // Delayed, so that it slows down neither start-up nor the first clients.
            var _ = threads.timer()
                    .schedule(
                            () -> threads.admin().execute(Gateway::prepare),
                            GATEWAY_WARMUP_DELAY_SECONDS,
                            TimeUnit.SECONDS);
        }
        return new RunningMember(closer, grpc, settings.inProcessName(), loopback, replica);
    }
}
