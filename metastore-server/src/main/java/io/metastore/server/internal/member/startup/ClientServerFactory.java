package io.metastore.server.internal.member.startup;

import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.metastore.api.EtcdError;
import io.metastore.api.log.History;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.auth.SimpleTokens;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.metrics.CallMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowCalls;
import io.metastore.server.internal.base.scheduler.FairLane;
import io.metastore.server.internal.features.diagnostics.sampling.Traffic;
import io.metastore.server.internal.features.standby.SeedGuard;
import io.metastore.server.internal.features.standby.Standby;
import io.metastore.server.internal.features.standby.StandbyService;
import io.metastore.server.internal.features.standby.Unfencer;
import io.metastore.server.internal.features.standby.following.Seed;
import io.metastore.server.internal.member.metrics.MemberMetrics;
import io.metastore.server.internal.member.metrics.MemoryMetrics;
import io.metastore.server.internal.net.admission.Admission;
import io.metastore.server.internal.net.transport.FileDescriptorQuota;
import io.metastore.server.internal.net.transport.NetworkBuffers;
import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.server.internal.replication.LeaderOutlook;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.Rollback;
import io.metastore.server.internal.replication.corruption.FenceLog;
import io.metastore.server.internal.services.grpc.GrpcServer;
import io.metastore.server.internal.services.grpc.Services;
import io.metastore.server.internal.services.grpc.concurrency.WaitingCalls;
import io.metastore.server.internal.services.grpc.interceptor.CallTracer;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.watch.WatchAccess;
import io.metastore.server.internal.services.grpc.watch.WatchService;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.internal.services.http.Health;
import io.metastore.storage.auth.AuthListener;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.watch.WatchHub;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds a member's gRPC services. {@link HttpFrontFactory} adds HTTP, and {@link ClientServers} opens the listeners. */
final class ClientServerFactory {
    private static final Logger LOG = LoggerFactory.getLogger(ClientServerFactory.class);
    private static final long LEASE_BYTES = 400;
    private static final int HASH_QUEUE = 64;
    private static final int DEFRAG_QUEUE = 64;

    private final WaitingCalls waiting = new WaitingCalls();
    private final ServerConfig config;
    private final Replica replica;
    private final AuthServices auth;
    private final BackgroundServices background;
    private final MemberThreads threads;
    private final Instrumentation instrumentation;
    private final Closer closer;
    private final MemoryAccount account;
    private final SecureRandom random = new SecureRandom();

    ClientServerFactory(
            ServerConfig config,
            Replica replica,
            AuthServices auth,
            BackgroundServices background,
            MemberThreads threads,
            Instrumentation instrumentation,
            Closer closer) {
        this.config = config;
        this.replica = replica;
        this.auth = auth;
        this.background = background;
        this.threads = threads;
        this.instrumentation = instrumentation;
        this.closer = closer;
        this.account = new MemoryAccount(MemoryBudget.of(config).clientBytes());
    }

    /** Builds the services. Does not block and needs no leader. */
    ClientServers prepare(
            ClientListeners listeners,
            long clusterId,
            WatchHub hub,
            ExpiryQueue expiry,
            Standby standby,
            @Nullable CallTracer tracer) {
        MemoryBudget memory = MemoryBudget.of(config);
        startAccounting(memory, expiry);
        SchedulerLanes lanes = SchedulerLanes.of(memory, threads);
        FairLane urgentReaders = SchedulerLanes.lane(threads, "urgent-read", 3, 2);
        ExecutorService defrag = threads.pool("defrag", 1, DEFRAG_QUEUE);
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        ReadGate gate = new ReadGate(raft.reads());
        ResponseHeaders headers = new ResponseHeaders(
                clusterId, replica.memberId(), () -> raft.leadership().term());
        BooleanSupplier learner = isLearner();
        LeaderOutlook outlook = LeaderOutlook.of(replica, config.electionTimeout());
        LeaderMonitor leader =
                LeaderMonitor.start(outlook::hasOrAwaitsLeader, threads.timer(), config.electionTimeout());
        WatchService watches = startWatches(hub, headers, learner, leader);
        Traffic traffic = startTrafficSampling();
        String inProcessName = "metastore-" + UUID.randomUUID();
        ManagedChannel loopback = InProcessChannelBuilder.forName(inProcessName)
                .directExecutor()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        closer.register(loopback::shutdownNow);

        CallMetrics calls =
                new CallMetrics(instrumentation.metrics(), config.monitoring().extensiveMetrics());
        List<ServerServiceDefinition> services = Services.of(
                new Services.Parts(
                        config,
                        replica,
                        gate,
                        new Services.Extensions(
                                List.of(new StandbyService(standby, new Unfencer(replica, auth.access()))),
                                new SeedGuard(state),
                                standby),
                        new Services.Pools(
                                lanes.shortReads(),
                                lanes.largeReads(),
                                lanes.longReads().newClient(),
                                urgentReaders,
                                threads.admin(),
                                threads.pool("hash", 1, HASH_QUEUE),
                                defrag,
                                threads.timer()),
                        headers,
                        background.space(),
                        background.leases(),
                        expiry,
                        background.limits(),
                        random,
                        auth.access(),
                        auth.tokens(),
                        auth.passwords(),
                        loopback,
                        background.membership(),
                        background.handover(),
                        new Rollback(
                                state,
                                (requester, command) ->
                                        replica.proposer().submitTogetherFor(requester, List.of(command)),
                                threads.blocking(),
                                config.requestTimeout().multipliedBy(4)),
                        learner,
                        leader,
                        memory,
                        account,
                        new Services.Observers(
                                calls,
                                new SlowCalls(
                                        config.slow(),
                                        instrumentation.slowApplies(),
                                        tracer == null ? null : tracer::timerStarted),
                                instrumentation.requests(),
                                auth.auditor(),
                                traffic,
                                tracer)),
                waiting,
                List.of(watches.definition()));
        Health health = new Health(
                state,
                outlook::hasOrAwaitsLeader,
                gate,
                background.voter()::votes,
                urgentReaders.newClient(),
                () -> refusalToRead(state));
        bindMetrics(hub, health);
        GrpcServer.Front front = new HttpFrontFactory(
                        config,
                        replica,
                        auth.access(),
                        auth.tokens(),
                        background.leases(),
                        background.priority(),
                        threads,
                        instrumentation.metrics())
                .build(listeners, lanes, health, loopback, account, traffic);
        GrpcServer.Settings settings = settings(listeners, memory, inProcessName);
        return new ClientServers(listeners, settings, services, waiting, watches, front, loopback, outlook, closer);
    }

    private GrpcServer.Settings settings(ClientListeners listeners, MemoryBudget memory, String inProcessName) {
        int loops = config.eventLoops() > 0 ? config.eventLoops() : memory.cores();
        return new GrpcServer.Settings(
                threads.prefix(),
                listeners.clients(),
                maxConnections(memory),
                config.bounds().connectionsPerAddress(),
                inProcessName,
                loops,
                () -> NetworkBuffers.of(memory.directBytes(), loops),
                Services.transportLimitBytes(config),
                new Admission(account, Services.sizeLimit(config)),
                config.maxConcurrentStreams(),
                config.keepAlive(),
                config.reusePort());
    }

    private void startAccounting(MemoryBudget memory, ExpiryQueue expiry) {
        if (config.maxRequestBytes() > memory.maxRequestBytes()) {
            LOG.warn(
                    "--max-request-bytes exceeds what the memory budget can serve, so larger requests are refused; raise --memory-budget maxRequestBytes={} servedBytes={}",
                    config.maxRequestBytes(),
                    memory.maxRequestBytes());
        }
        MemoryMetrics.bind(instrumentation.metrics(), account);
        MemoryAccount.Share tokens = account.share(MemoryUse.TOKENS);
        if (auth.tokens() instanceof SimpleTokens simple) {
            simple.limitTo(tokens.limit(), tokens::refused);
        }
        // Replicated state also grows through other members, so it is measured instead of reserved.
        threads.repeat(Duration.ofSeconds(1), () -> {
            account.share(MemoryUse.LEASES).set(expiry.size() * LEASE_BYTES);
            tokens.set(auth.tokens() instanceof SimpleTokens simple ? simple.heapBytes() : 0);
        });
    }

    private int maxConnections(MemoryBudget memory) {
        int configured = config.bounds().connections();
        return Math.min(
                FileDescriptorQuota.CLIENTS.connections(), configured == 0 ? memory.maxConnections() : configured);
    }

    /** Every request checks this, so the result is cached until the member list changes. */
    private BooleanSupplier isLearner() {
        AtomicBoolean learner = new AtomicBoolean();
        MemberStore members = replica.state().members();
        members.onChange(() -> {
            // The first call, on the starting thread, can race with a call on the apply thread.
            synchronized (learner) {
                learner.set(
                        members.find(replica.memberId()).map(Member::learner).orElse(false));
            }
        });
        return learner::get;
    }

    private static Optional<EtcdError> refusalToRead(StateMachine state) {
        if (Seed.isIncomplete(state)) {
            return Optional.of(EtcdError.STANDBY_NOT_SEEDED);
        }
        return FenceStatus.of(state).isSuperseded() ? Optional.of(EtcdError.FENCED) : Optional.empty();
    }

    private WatchService startWatches(
            WatchHub hub, ResponseHeaders headers, BooleanSupplier learner, LeaderMonitor leader) {
        WatchService watches = closer.register(new WatchService(new WatchService.Parts(
                hub,
                headers,
                () -> replica.state()
                        .members()
                        .levels()
                        .history()
                        .map(History::getId)
                        .orElse(0L),
                WatchAccess.of(auth.access(), config.auth().rechecksWatches()),
                leader,
                learner,
                threads.replies(),
                threads.timer(),
                config.watchProgressInterval(),
                Services.maxMessageBytes(config),
                account,
                auth.auditor())));
        threads.repeat(
                FenceLog.INTERVAL, () -> watches.setFenced(FenceStatus.of(replica.state()) == FenceStatus.SEALED));
        replica.state().auth().addListener(new AuthListener() {
            @Override
            public void published(AuthState state) {
                watches.recheck();
            }
        });
        return watches;
    }

    private @Nullable Traffic startTrafficSampling() {
        if (config.trafficSampling() == 0) {
            return null;
        }
        Traffic traffic = new Traffic(config.trafficSampling(), System::nanoTime, random::nextLong);
        threads.repeat(Traffic.COLLECT_INTERVAL, traffic::collect);
        return traffic;
    }

    private void bindMetrics(WatchHub hub, Health health) {
        MemberMetrics.Parts parts = new MemberMetrics.Parts(
                replica,
                hub,
                background.keeper(),
                background.membership(),
                health,
                config.monitoring().features());
        new MemberMetrics(instrumentation.metrics(), parts).bind();
    }
}
