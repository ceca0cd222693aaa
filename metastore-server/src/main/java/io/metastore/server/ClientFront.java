package io.metastore.server;

import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.Listener;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.door.ConnectionShare;
import io.metastore.server.gateway.Gateway;
import io.metastore.server.grpc.GrpcServer;
import io.metastore.server.grpc.Headers;
import io.metastore.server.grpc.LeaderMonitor;
import io.metastore.server.grpc.Services;
import io.metastore.server.grpc.WatchAccess;
import io.metastore.server.grpc.WatchService;
import io.metastore.server.http.Health;
import io.metastore.server.http.HttpEndpoint;
import io.metastore.server.metrics.CallMetrics;
import io.metastore.server.metrics.Scrapes;
import io.metastore.server.monitoring.MemberMetrics;
import io.metastore.server.replication.ReadGate;
import io.metastore.server.replication.Replica;
import io.metastore.server.slow.SlowCalls;
import io.metastore.server.stats.StatsEndpoint;
import io.metastore.server.tls.ServerTls;
import io.metastore.server.traffic.Traffic;
import io.metastore.storage.auth.AuthListener;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.PrefixReader;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.watch.WatchHub;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What clients reach of a member: its services, over gRPC, HTTP and in process. */
final class ClientFront {
    /** After the start. */
    private static final long GATEWAY_SECONDS = 1;

    private final Commons commons;
    private final ServerConfig config;
    private final Replica replica;
    private final Callers callers;
    private final Duties duties;

    ClientFront(Commons commons, Replica replica, Callers callers, Duties duties) {
        this.commons = commons;
        this.config = commons.config();
        this.replica = replica;
        this.callers = callers;
        this.duties = duties;
    }

    /**
     * All but the sockets.
     *
     * @param metrics listeners for metrics and health alone; not among those of the settings
     */
    record Prepared(
            Commons commons,
            GrpcServer.Settings settings,
            List<Listener> metrics,
            List<ServerServiceDefinition> services,
            GrpcServer.Front front) {

        /** Needs no leader: who watches over the member would take it for dead while it waits for the others. */
        void serveMetrics() throws IOException {
            if (!metrics.isEmpty()) {
                commons.closer().register(GrpcServer.start(settings.ofMetrics(metrics), List.of(), front));
            }
        }

        /** Returns when clients can call. */
        RunningMember serve() throws IOException {
            GrpcServer grpc = commons.closer().register(GrpcServer.start(settings, services, front));
            if (commons.config().http().gateway()) {
                // A start does not wait for it, nor do the first clients.
                var unused = commons.timer()
                        .schedule(() -> commons.admin().execute(Gateway::prepare), GATEWAY_SECONDS, TimeUnit.SECONDS);
            }
            return new RunningMember(commons.closer(), grpc, settings.inProcessName());
        }
    }

    /** Puts together what clients reach; waits for nothing, so there need not be a leader yet. */
    Prepared prepare(long clusterId, WatchHub hub, ExpiryQueue expiry) throws IOException {
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        ReadGate gate = new ReadGate(raft.reads());
        Headers headers = new Headers(
                clusterId, replica.memberId(), () -> raft.leadership().term());
        BooleanSupplier learner = isLearner();
        BooleanSupplier leaderKnown = () -> raft.leadership().hasLeader();
        LeaderMonitor leader = LeaderMonitor.start(leaderKnown, commons.timer(), config.electionTimeout());
        WatchService watches = startWatches(hub, headers, learner, leader);
        Traffic traffic = startTrafficSampling();
        String inProcessName = "metastore-" + UUID.randomUUID();
        ManagedChannel loopback = InProcessChannelBuilder.forName(inProcessName)
                .directExecutor()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        commons.closer().register(loopback::shutdownNow);
        long answerBytes = MvccConfig.answerBytes(Runtime.getRuntime().maxMemory());
        List<ServerServiceDefinition> services = Services.of(
                new Services.Parts(
                        config,
                        replica,
                        gate,
                        new Services.Pools(
                                commons.readers(), commons.urgentReaders(), commons.admin(), commons.defrag()),
                        headers,
                        duties.space(),
                        duties.leases(),
                        expiry,
                        commons.random(),
                        callers.access(),
                        callers.tokens(),
                        callers.passwords(),
                        loopback,
                        duties.membership(),
                        duties.handover(),
                        learner,
                        leader,
                        answerBytes,
                        new Services.Observers(
                                new CallMetrics(
                                        commons.metrics(), config.monitoring().extensiveMetrics()),
                                new SlowCalls(config.slow(), commons.slow(), commons.clock()),
                                commons.requests(),
                                callers.auditor(),
                                traffic)),
                List.of(watches.definition()));
        Health health = new Health(state, raft, gate, replica.memberId(), commons.urgentReaders());
        bindMetrics(hub, health);
        Scrapes scrapes = new Scrapes(commons.metrics(), commons.readers());
        Gateway gateway = new Gateway(
                loopback, Services.maxMessageBytes(config), Services.transportLimitBytes(config), answerBytes);
        StatsEndpoint stats = new StatsEndpoint(
                callers.access(), new PrefixReader(state.store(), System::nanoTime), traffic, commons.admin());
        List<Listener> listeners = config.front().listeners();
        boolean anyTls = listeners.stream().anyMatch(Listener::tls);
        Map<Boolean, List<Listener>> byMetrics = listeners.stream()
                .collect(Collectors.partitioningBy(listener -> listener.traffic() == Listener.Traffic.METRICS));
        GrpcServer.Front front = new GrpcServer.Front(
                anyTls ? ServerTls.load(config.front().tls(), Runnable::run) : null,
                HttpEndpoint.ofClients(health, config.http(), gateway::newHandler, stats, scrapes::text),
                HttpEndpoint.ofMetrics(health, scrapes::text));
        GrpcServer.Settings settings = new GrpcServer.Settings(
                commons.threads().prefix(),
                byMetrics.getOrDefault(false, List.of()),
                ConnectionShare.CLIENTS.connections(),
                config.bounds().connectionsPerAddress(),
                inProcessName,
                config.eventLoops(),
                Services.transportLimitBytes(config),
                answerBytes,
                config.maxConcurrentStreams(),
                config.keepAlive(),
                config.reusePort());
        return new Prepared(commons, settings, byMetrics.getOrDefault(true, List.of()), services, front);
    }

    /** Asked for each request, so the member list is looked at only when it changes. */
    private BooleanSupplier isLearner() {
        AtomicBoolean learner = new AtomicBoolean();
        MemberStore members = replica.state().members();
        members.onChange(() -> {
            // The apply thread may change the list and look again while this one takes its first look.
            synchronized (learner) {
                learner.set(
                        members.find(replica.memberId()).map(Member::learner).orElse(false));
            }
        });
        return learner::get;
    }

    private WatchService startWatches(WatchHub hub, Headers headers, BooleanSupplier learner, LeaderMonitor leader) {
        WatchService watches = commons.closer()
                .register(new WatchService(new WatchService.Parts(
                        hub,
                        headers,
                        WatchAccess.of(callers.access()),
                        leader,
                        learner,
                        commons.loops(),
                        commons.timer(),
                        config.watchProgressInterval(),
                        Services.maxMessageBytes(config),
                        callers.auditor())));
        replica.state().auth().addListener(new AuthListener() {
            @Override
            public void published(AuthState auth) {
                watches.recheck();
            }
        });
        return watches;
    }

    private @Nullable Traffic startTrafficSampling() {
        if (config.trafficSampling() == 0) {
            return null;
        }
        Traffic traffic = new Traffic(config.trafficSampling(), System::nanoTime, commons.random()::nextLong);
        commons.repeat(Traffic.COLLECT_INTERVAL, traffic::collect);
        return traffic;
    }

    private void bindMetrics(WatchHub hub, Health health) {
        MemberMetrics.Parts parts = new MemberMetrics.Parts(
                replica,
                hub,
                duties.keeper(),
                duties.membership(),
                health,
                config.monitoring().features());
        new MemberMetrics(commons.metrics(), parts).bind();
    }
}
