package io.metastore.server.internal.member.startup;

import io.metastore.server.config.Monitoring;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.base.memory.ClusterLimits;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.base.metrics.HostMeters;
import io.metastore.server.internal.features.standby.Standby;
import io.metastore.server.internal.features.tracing.Tracers;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.services.grpc.interceptor.CallTracer;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Phase 5 of a start: the services are built and the metrics listeners are open, but no client is served. Raft elects a
 * leader and replays the log while the services are built.
 *
 * <p>On disk: the same files as after {@link Replicating}. On a leader, the background services may already propose
 * entries, such as the revocation of an expired lease.
 *
 * @param refreshMetrics updates the application's registry at once, if it has set one
 */
record Prepared(
        Replicating replicating,
        SpaceGuard disk,
        HeapSpaceGuard heap,
        BackgroundServices background,
        Standby standby,
        ClientServers front,
        Runnable refreshMetrics,
        LevelServices levels) {
    private static final int STANDBY_STATUS_QUEUE = 256;
    private static final int PROMOTION_QUEUE = 4;

    /** Runs this phase. */
    static Prepared buildServices(Replicating replicating) throws StartException, IOException {
        StartContext context = replicating.context();
        ServerConfig config = context.config();
        MemberThreads threads = context.threads();
        Closer closer = context.closer();
        Opened opened = replicating.opened();
        Instrumentation instrumentation = opened.instrumentation();
        Identified.Cluster cluster = replicating.identified().cluster();
        Replica replica = replicating.replica();

        SpaceGuard disk = SpaceGuard.of(config.dataDir(), opened.data().log());
        HeapSpaceGuard heap = new HeapSpaceGuard(opened.engine(), context.memory());
        BackgroundServices background = BackgroundServices.start(
                config,
                replica,
                cluster.seat(),
                opened.expiry(),
                () -> disk.isFull() || opened.engine().isFull(),
                heap,
                threads,
                instrumentation.metrics(),
                closer);
        Standby standby = createStandby(context, replica, background.limits(), heap);
        CallTracer tracer = startTracing(context);
        ClientListeners listeners = opened.locked().listeners();
        ClientServers front = new ClientServerFactory(
                        config, replica, opened.auth(), background, threads, instrumentation, closer)
                .prepare(listeners, cluster.identity().clusterId(), opened.hub(), opened.expiry(), standby, tracer);
        opened.locked().stopProbes();
        front.serveMetrics(context.closing()::isCompletedExceptionally);
        // Exported now, because an alert needs the metrics without a quorum.
        Runnable refreshMetrics = exportMetrics(context, instrumentation, replica);

        LevelServices levels = new LevelServices(config, opened.data(), opened.engine(), replica);
        return new Prepared(replicating, disk, heap, background, standby, front, refreshMetrics, levels);
    }

    private static Standby createStandby(
            StartContext context, Replica replica, ClusterLimits limits, HeapSpaceGuard heap) {
        MemberThreads threads = context.threads();
        Standby.Threads own = new Standby.Threads(
                threads.factory("standby"),
                threads.pool("promote", 1, PROMOTION_QUEUE),
                threads.replies(),
                threads.pool("standby-files", 1, STANDBY_STATUS_QUEUE));
        return context.closer().register(new Standby(context.config(), replica, limits, heap, own));
    }

    /** Returns null if tracing is disabled. The tracer closes after the client servers, so it gets their last spans. */
    private static @Nullable CallTracer startTracing(StartContext context) {
        Object openTelemetry = context.host().openTelemetry();
        Monitoring.Tracing settings = context.config().monitoring().tracing().orElse(null);
        CallTracer tracer = null;
        if (openTelemetry != null) {
            tracer = Tracers.ofApplication(openTelemetry);
        } else if (settings != null) {
            tracer = Tracers.exporting(settings, context.threads().factory("tracing"));
        }
        return tracer == null ? null : context.closer().register(tracer);
    }

    /** Returns the action that updates the application's registry at once. */
    private static Runnable exportMetrics(StartContext context, Instrumentation instrumentation, Replica replica) {
        MeterRegistry registry = context.host().meters();
        if (registry == null) {
            return () -> {};
        }
        String name = context.config().name();
        HostMeters meters = new HostMeters(instrumentation.metrics(), registry, name, replica.memberId());
        context.closer().register(meters);
        meters.start(context.threads().factory("meters"));
        return meters::refresh;
    }

    StartContext context() {
        return replicating.context();
    }

    Opened opened() {
        return replicating.opened();
    }

    Identified identified() {
        return replicating.identified();
    }

    Replica replica() {
        return replicating.replica();
    }
}
