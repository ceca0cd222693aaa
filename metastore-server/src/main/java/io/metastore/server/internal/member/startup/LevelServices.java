package io.metastore.server.internal.member.startup;

import io.metastore.api.log.Capacity;
import io.metastore.api.log.MemberProfile;
import io.metastore.internal.concurrent.GuardedWorker;
import io.metastore.raft.FatalHandler;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.memory.CapacityCheck;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.member.peers.PeerPort;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.LevelKeeper;
import io.metastore.server.internal.services.grpc.auth.AuthSizeLimit;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks that a member fits its cluster, and runs its {@link LevelKeeper}. */
final class LevelServices {
    private static final Logger LOG = LoggerFactory.getLogger(LevelServices.class);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);
    private static final Duration CAPACITY_INTERVAL = Duration.ofSeconds(1);

    private final StateMachine state;
    private final LevelKeeper keeper;
    private final CapacityCheck capacity;

    // A tick and the worker's job never overlap.
    private int loggedLevel;
    private String loggedFailure = "";

    LevelServices(ServerConfig config, DataDirectory data, KvEngine engine, Replica replica) throws StartException {
        Capacity own = capacityOf(config);
        state = replica.state();
        keeper =
                new LevelKeeper(state, replica.memberId(), FeatureLevel.supported(), own, new LevelHost(data, replica));
        capacity = new CapacityCheck(
                state,
                replica.memberId(),
                own,
                config.memoryBudgetBytes(),
                () -> AuthSizeLimit.bytesOf(replica.state().auth().state()),
                () -> engine instanceof MemoryEngine memory ? memory.heapBytes() : 0);
    }

    /**
     * Gives a restored directory this release's level at its first start, as a new directory has it. Otherwise the member
     * would count as upgraded, and raise its level only once it serves.
     */
    static void markIfRestored(DataDirectory data, StateMachine state) throws StartException {
        if (isRestored(state)) {
            Identity.read(data).write(data);
        }
    }

    /** Whether the state has members, but none of them has started. */
    static boolean isRestored(StateMachine state) {
        MemberStore members = state.members();
        return !members.members().isEmpty()
                && members.clusterVersion().isEmpty()
                && members.levels().activeMembers().isEmpty();
    }

    /** Returns the capacity of a member in this JVM. */
    static Capacity capacityOf(ServerConfig config) {
        MemoryBudget budget = MemoryBudget.of(config);
        return Capacity.newBuilder()
                .setHeapBytes(budget.heapBytes())
                .setDataBytes(config.storage().engine() == ServerConfig.StorageEngine.MEMORY ? budget.engineBytes() : 0)
                .setRequestBytes(Math.min(budget.maxRequestBytes(), PeerPort.maxReplicatedBytes(config)))
                .setAuthBytes(new MemoryAccount(budget.clientBytes())
                        .share(MemoryUse.USERS_AND_ROLES)
                        .limit())
                .build();
    }

    /**
     * Returns the commands that publish the profile of a member that has caught up.
     *
     * @throws StartException if the member is too small or too old for the cluster
     */
    List<Command> admit() throws StartException {
        Optional<String> shortage = capacity.shortage();
        if (shortage.isPresent()) {
            throw new StartException(shortage.get());
        }
        if (capacity.lowersLimits()) {
            LOG.warn(
                    "this member has less memory than the cluster's limits assume; as a voter it lowers the limits on leases, users and request size");
        }
        return keeper.startupCommands();
    }

    void start(MemberThreads threads, FatalHandler fatal) {
        GuardedWorker worker = threads.worker("level");
        tick(worker);
        threads.repeat(LevelKeeper.INTERVAL, () -> tick(worker));
        threads.repeat(WARNING_INTERVAL, this::warnOfLowLevel);
        threads.repeat(
                CAPACITY_INTERVAL,
                () -> capacity.shortage()
                        .ifPresent(reason -> fatal.fatal(
                                "the cluster has outgrown this member", new IllegalStateException(reason))));
    }

    private void tick(GuardedWorker worker) {
        if (worker.isBusy()) {
            return;
        }
        if (loggedLevel != state.members().levels().level()) {
            loggedLevel = state.members().levels().level();
            LOG.info(
                    "cluster feature level is set feature-level={} supported={}",
                    loggedLevel,
                    FeatureLevel.supported());
        }
        if (!keeper.isSettled()) {
            worker.offer(this::advance);
        }
    }

    private void advance() throws InterruptedException {
        try {
            keeper.advance();
            loggedFailure = "";
        } catch (ExecutionException | StartException | RejectedExecutionException failure) {
            if (!loggedFailure.equals(failure.toString())) {
                loggedFailure = failure.toString();
                LOG.warn("cannot update this member's feature level yet reason={}", failure.getMessage());
            }
        }
    }

    private void warnOfLowLevel() {
        Levels levels = state.members().levels();
        if (levels.level() >= FeatureLevel.supported()) {
            return;
        }
        if (levels.isHeld()) {
            LOG.warn(
                    "the feature level is held for a rollback; etcdctl downgrade cancel ends the hold feature-level={}",
                    levels.level());
            return;
        }
        List<String> older = state.members().members().stream()
                .filter(member -> member.hasStarted()
                        && levels.profile(member.id())
                                        .map(MemberProfile::getSupportedLevel)
                                        .orElse(0)
                                < FeatureLevel.supported())
                .map(Member::name)
                .toList();
        LOG.warn(
                "the feature level rises once all members are upgraded and running feature-level={} not-upgraded={}",
                levels.level(),
                older);
    }
}
