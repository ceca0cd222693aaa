package io.metastore.server.internal.services.grpc;

import com.google.common.collect.Iterables;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.auth.Passwords;
import io.metastore.server.internal.base.auth.SimpleTokens;
import io.metastore.server.internal.base.auth.Tokens;
import io.metastore.server.internal.base.data.SpaceAlarm;
import io.metastore.server.internal.base.memory.ClusterLimits;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.base.memory.ValueCopies;
import io.metastore.server.internal.base.metrics.CallMetrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowCalls;
import io.metastore.server.internal.base.scheduler.FairLane;
import io.metastore.server.internal.base.scheduler.ReadLane;
import io.metastore.server.internal.net.admission.ConcurrencyLimit;
import io.metastore.server.internal.net.admission.StreamAdmission;
import io.metastore.server.internal.replication.ClientWrites;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.TransactionTurns;
import io.metastore.server.internal.replication.cluster.LeadershipTransfer;
import io.metastore.server.internal.replication.cluster.Membership;
import io.metastore.server.internal.replication.cluster.Rollback;
import io.metastore.server.internal.replication.lease.LeaseAuthority;
import io.metastore.server.internal.services.grpc.admin.ClusterService;
import io.metastore.server.internal.services.grpc.admin.Downgrades;
import io.metastore.server.internal.services.grpc.admin.HealthService;
import io.metastore.server.internal.services.grpc.admin.MaintenanceService;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.AccessCheck;
import io.metastore.server.internal.services.grpc.auth.AccessRule;
import io.metastore.server.internal.services.grpc.auth.AuthService;
import io.metastore.server.internal.services.grpc.auth.AuthSizeLimit;
import io.metastore.server.internal.services.grpc.auth.LoginBackoff;
import io.metastore.server.internal.services.grpc.concurrency.ElectionService;
import io.metastore.server.internal.services.grpc.concurrency.LockService;
import io.metastore.server.internal.services.grpc.concurrency.WaitingCalls;
import io.metastore.server.internal.services.grpc.interceptor.AuditInterceptor;
import io.metastore.server.internal.services.grpc.interceptor.Auditor;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.interceptor.CallTracer;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.interceptor.MetricsInterceptor;
import io.metastore.server.internal.services.grpc.interceptor.QueuedRequests;
import io.metastore.server.internal.services.grpc.interceptor.ReceiveLimit;
import io.metastore.server.internal.services.grpc.interceptor.TokenWait;
import io.metastore.server.internal.services.grpc.kv.KvService;
import io.metastore.server.internal.services.grpc.kv.RangeStreamCalls;
import io.metastore.server.internal.services.grpc.kv.ReadCalls;
import io.metastore.server.internal.services.grpc.kv.RequestSampler;
import io.metastore.server.internal.services.grpc.kv.UnaryCalls;
import io.metastore.server.internal.services.grpc.kv.WriteAdmission;
import io.metastore.server.internal.services.grpc.lease.LeaseService;
import io.metastore.server.internal.services.grpc.lease.RenewalWindows;
import io.metastore.server.internal.services.grpc.wire.RequestMemory;
import io.metastore.server.internal.services.grpc.wire.ReservedReads;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Assembles all gRPC services and their interceptors.
 */
public final class Services {
    private Services() {}

    /**
     * Executors for work that must not run on event loops.
     * @param keys the first lane of KV reads
     * @param largeReads runs reads whose response may have the largest size
     * @param readers helps to hash snapshots
     * @param urgentReaders runs reads that must not queue behind large ones
     * @param admin runs snapshots
     * @param hashes runs clients' hashes, which take minutes on a large store
     * @param defrag runs defragmentation, so that it delays nothing else
     */
    public record Pools(
            ReadLane keys,
            FairLane largeReads,
            Executor readers,
            FairLane urgentReaders,
            Executor admin,
            Executor hashes,
            Executor defrag,
            ScheduledExecutorService timer) {}

    /**
     * The components that record calls.
     * @param audit null if auditing is disabled
     * @param traffic null if sampling is disabled
     * @param tracer null if tracing is disabled
     */
    public record Observers(
            CallMetrics calls,
            SlowCalls slow,
            RequestMetrics requests,
            @Nullable Auditor audit,
            @Nullable RequestSampler traffic,
            @Nullable CallTracer tracer) {}

    /**
     * The additions of optional features.
     * @param services served with the same access checks, limits and observers as the Maintenance service
     * @param guard sees every call before the other interceptors, except the tracer
     * @param upstream an additional wait for linearizable reads of keys
     */
    public record Extensions(List<BindableService> services, ServerInterceptor guard, ReadGate.Upstream upstream) {}

    /**
     * The dependencies of the services.
     * @param expiry orders leases by expiry time
     * @param random source of lease IDs and hash keys; must be unpredictable
     * @param self channel to this member, for services built on other services
     * @param learner whether this member is a learner
     * @param leader closes require-leader streams when there is no leader
     */
    public record Parts(
            ServerConfig config,
            Replica replica,
            ReadGate gate,
            Extensions extensions,
            Pools pools,
            ResponseHeaders headers,
            SpaceAlarm space,
            LeaseAuthority leases,
            ExpiryQueue expiry,
            ClusterLimits limits,
            RandomGenerator random,
            Access access,
            Tokens tokens,
            Passwords passwords,
            Channel self,
            Membership membership,
            LeadershipTransfer handover,
            Rollback rollback,
            BooleanSupplier learner,
            LeaderMonitor leader,
            MemoryBudget memory,
            MemoryAccount account,
            Observers observers) {}

    /**
     * The definitions of all services.
     * @param others services created by the caller
     */
    public static List<ServerServiceDefinition> of(
            Parts parts, WaitingCalls waiting, List<ServerServiceDefinition> others) {
        CallMetrics calls = parts.observers().calls();
        Auditor audit = parts.observers().audit();
        MetricsInterceptor counted =
                new MetricsInterceptor(calls, parts.observers().slow());
        RequestSizeLimit sizeLimit = sizeLimit(parts.config());
        CallChecks checks = new CallChecks(parts.learner(), parts.leader(), sizeLimit);
        ReceiveLimit limit = new ReceiveLimit(checks);
        // The last interceptor is called first.
        ServerInterceptor[] outer = audit == null
                ? new ServerInterceptor[] {limit, counted}
                : new ServerInterceptor[] {limit, new AuditInterceptor(audit), counted};
        AccessCheck access = new AccessCheck(parts.access(), false);
        AccessCheck accessWithCredentials = new AccessCheck(parts.access(), true);

        List<ServerServiceDefinition> services = new ArrayList<>();
        QueuedRequests queued = new QueuedRequests(parts.account(), sizeLimit);
        others.forEach(service -> services.add(ServerInterceptors.intercept(service, counted, queued)));
        ClientWrites writes = new ClientWrites(parts.replica(), parts.config().requestTimeout());
        services.add(kvService(parts, checks, writes).definition());
        List<ServerServiceDefinition> usual = new ArrayList<>();
        usual.add(ServerInterceptors.intercept(
                leaseService(parts, writes),
                ClientWrites::interceptRevoke,
                StreamAdmission::interceptRenewals,
                access,
                checks));
        for (BindableService service : Iterables.concat(
                List.of(maintenanceService(parts), authService(parts)),
                parts.extensions().services())) {
            usual.add(ServerInterceptors.intercept(service, access, checks));
        }
        usual.add(ServerInterceptors.intercept(new HealthService(), access, checks));
        if (parts.config().reflection()) {
            usual.add(ServerInterceptors.intercept(ProtoReflectionServiceV1.newInstance(), access));
        }
        for (BindableService service : List.of(
                clusterService(parts),
                new LockService(parts.self(), waiting, parts.pools().timer()),
                new ElectionService(
                        parts.self(),
                        waiting,
                        parts.pools().timer(),
                        new ResponseBudget(parts.account(), MemoryUse.OBSERVERS, MemoryUse.OBSERVERS)))) {
            usual.add(ServerInterceptors.intercept(service, accessWithCredentials, checks));
        }
        usual.forEach(service ->
                services.add(ReceiveLimit.takingAll(ServerInterceptors.intercept(service, outer), sizeLimit)));
        if (parts.tokens() instanceof SimpleTokens) {
            TokenWait wait =
                    new TokenWait(parts.access(), parts.gate(), parts.replica().state()::appliedIndex, parts.leader());
            services.replaceAll(service -> ServerInterceptors.intercept(service, wait));
        }
        if (parts.config().bounds().concurrentRequests() < Integer.MAX_VALUE) {
            ConcurrencyLimit concurrency =
                    new ConcurrencyLimit(parts.config().bounds().concurrentRequests());
            services.replaceAll(service -> ServerInterceptors.intercept(service, concurrency));
        }
        services.replaceAll(service ->
                ServerInterceptors.intercept(service, parts.extensions().guard()));
        CallTracer tracer = parts.observers().tracer();
        if (tracer != null) {
            services.replaceAll(service -> ServerInterceptors.intercept(service, tracer));
        }
        services.forEach(Services::requireRules);
        services.forEach(service -> service.getMethods()
                .forEach(method -> MetricsInterceptor.counters(calls, method.getMethodDescriptor())));
        return services;
    }

    private static ResponseBudget responses(Parts parts) {
        return new ResponseBudget(parts.account(), MemoryUse.RESPONSES);
    }

    private static ReservedReads reads(Parts parts) {
        return new ReservedReads(responses(parts), parts.pools().timer());
    }

    private static KvService kvService(Parts parts, CallChecks checks, ClientWrites writes) {
        ServerConfig config = parts.config();
        StateMachine state = parts.replica().state();
        Observers observers = parts.observers();

        ResponseBudget budget = responses(parts);
        RequestMemory requests = new RequestMemory(
                parts.account(),
                sizeLimit(config),
                parts.limits()::maxOperationBytes,
                new TransactionTurns(
                        parts.replica(), config.requestTimeout(), parts.pools().timer())::take);
        UnaryCalls calls = new UnaryCalls(
                checks,
                requests,
                budget,
                observers.calls(),
                observers.slow(),
                observers.audit(),
                parts.pools().timer());
        ReadGate keys = parts.gate().forKeys(parts.extensions().upstream(), state);
        RangeStreamCalls streams = new RangeStreamCalls(
                state.store(),
                keys,
                parts.pools().largeReads()::executorOf,
                parts.headers(),
                parts.access(),
                checks,
                parts.leader(),
                config.maxRequestBytes(),
                budget,
                observers.calls(),
                observers.audit());
        ReadCalls reads = new ReadCalls(
                state.store(), keys, parts.pools().keys(), parts.headers(), parts.access(), observers.requests());
        WriteAdmission admission = new WriteAdmission(
                parts.space(),
                parts.access(),
                state.alarms(),
                parts.gate(),
                parts.pools().keys(),
                state.store(),
                new ValueCopies(state, parts.limits()::maxDataBytes, config.maxRequestBytes()),
                writes,
                parts.replica().proposer());
        return new KvService(
                state.store(),
                parts.headers(),
                parts.access(),
                config.maxTxnOps(),
                calls,
                reads,
                streams,
                admission,
                observers.traffic());
    }

    private static LeaseService leaseService(Parts parts, ClientWrites writes) {
        StateMachine state = parts.replica().state();

        return new LeaseService(new LeaseService.Parts(
                writes::submitLeaseCommand,
                parts.space()::check,
                parts.leases(),
                parts.expiry()::idsByRemaining,
                parts.expiry()::size,
                parts.config().bounds().leases(),
                state.leases(),
                parts.limits(),
                state.store().config().maxReadBytes(),
                parts.pools().largeReads().newClient(),
                parts.pools().urgentReaders()::newClient,
                state.store()::currentRevision,
                parts.headers(),
                parts.access(),
                LeaseService.minTtlSeconds(
                        parts.config().heartbeatInterval(), parts.config().electionTimeout()),
                parts.random()::nextLong,
                RenewalWindows.forHeap(parts.memory().heapBytes()),
                reads(parts),
                parts.pools().timer()));
    }

    private static ClusterService clusterService(Parts parts) {
        return new ClusterService(
                parts.replica().state().members(), parts.membership(), parts.gate(), parts.headers(), parts.access());
    }

    private static MaintenanceService maintenanceService(Parts parts) {
        StateMachine state = parts.replica().state();
        Downgrades downgrades = new Downgrades(
                state.members(),
                parts.rollback(),
                parts.gate(),
                parts.replica().proposer()::submitFor,
                () -> parts.headers().at(state.store().currentRevision()));
        return new MaintenanceService(
                parts.replica(),
                parts.gate(),
                parts.pools().readers(),
                parts.pools().admin(),
                parts.pools().hashes(),
                parts.pools().defrag(),
                parts.headers(),
                parts.access(),
                parts.handover(),
                downgrades,
                parts.learner(),
                new ResponseBudget(parts.account(), MemoryUse.SNAPSHOTS));
    }

    private static AuthService authService(Parts parts) {
        AuthSizeLimit limit = new AuthSizeLimit(
                parts.account(), parts.limits()::maxAuthBytes, parts.replica().proposer()::submitFor);
        parts.replica().state().auth().addListener(limit);
        limit.published(parts.access().state());
        return new AuthService(new AuthService.Parts(
                parts.access(),
                parts.tokens(),
                parts.passwords(),
                new LoginBackoff(parts.config().bounds().wrongPasswords(), System::nanoTime, parts.random()),
                parts.gate(),
                limit::submit,
                parts.replica().state().store()::currentRevision,
                parts.headers(),
                reads(parts)));
    }

    /**
     * A method without an access rule fails at start-up instead of on its first call.
     */
    private static void requireRules(ServerServiceDefinition service) {
        service.getMethods().forEach(method -> {
            var _ = AccessRule.of(method.getMethodDescriptor().getFullMethodName());
        });
    }

    /** etcd's receive limit is this much above its request limit (etcd: v3rpc/grpc.go). */
    public static int maxMessageBytes(ServerConfig config) {
        return config.maxRequestBytes() + (512 << 10);
    }

    /**
     * The transport's limit is higher than ours, so that we can reject oversized messages with
     * etcd's text.
     */
    public static int transportLimitBytes(ServerConfig config) {
        long wanted = Math.max(maxMessageBytes(config), Math.min(4L * config.maxRequestBytes(), 64 << 20));
        return (int) Math.min(wanted, sizeLimit(config).affordableBytes() + (4L << 20));
    }

    public static RequestSizeLimit sizeLimit(ServerConfig config) {
        return new RequestSizeLimit(
                maxMessageBytes(config), MemoryBudget.of(config).maxRequestBytes());
    }
}
