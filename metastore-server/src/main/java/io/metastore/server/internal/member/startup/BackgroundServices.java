package io.metastore.server.internal.member.startup;

import io.metastore.api.rpc.CompactionRequest;
import io.metastore.raft.DiskReserve;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.AutoCompaction;
import io.metastore.server.config.CorruptionChecks;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.data.SpaceAlarm;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.base.memory.ClusterLimits;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.member.founding.SelfPromotion;
import io.metastore.server.internal.member.metrics.PeerMetrics;
import io.metastore.server.internal.member.metrics.PriorityMetrics;
import io.metastore.server.internal.net.peer.InboundPartitionDetector;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.net.peer.RoundTrips;
import io.metastore.server.internal.replication.Proposer;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.ClusterVersionKeeper;
import io.metastore.server.internal.replication.cluster.LeadershipTransfer;
import io.metastore.server.internal.replication.cluster.Membership;
import io.metastore.server.internal.replication.cluster.MembershipKeeper;
import io.metastore.server.internal.replication.cluster.PriorityKeeper;
import io.metastore.server.internal.replication.cluster.VoterStatus;
import io.metastore.server.internal.replication.compaction.AutoCompactor;
import io.metastore.server.internal.replication.compaction.Defragmenter;
import io.metastore.server.internal.replication.compaction.PeerRetention;
import io.metastore.server.internal.replication.compaction.QuotaCompactor;
import io.metastore.server.internal.replication.compaction.ReplicaSpace;
import io.metastore.server.internal.replication.compaction.SpaceReclaimer;
import io.metastore.server.internal.replication.corruption.CorruptionMonitor;
import io.metastore.server.internal.replication.corruption.FenceLog;
import io.metastore.server.internal.replication.corruption.PeerHashes;
import io.metastore.server.internal.replication.lease.LeaderLeases;
import io.metastore.server.internal.replication.lease.LeaseKeeper;
import io.metastore.server.internal.replication.lease.RaftLeader;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** A member's background services: membership changes, leadership transfer, lease expiry and the space alarm. */
record BackgroundServices(
        Membership membership,
        VoterStatus voter,
        LeadershipTransfer handover,
        PriorityKeeper priority,
        LeaseKeeper keeper,
        LeaderLeases leases,
        SpaceAlarm space,
        ClusterLimits limits) {
    private static final Duration MEMBERSHIP_INTERVAL = Duration.ofMillis(100);
    /** Short, because replicated writes fill the heap of an in-memory engine quickly. */
    private static final Duration SPACE_ALARM_INTERVAL = Duration.ofMillis(100);

    private static final int BACKLOG_QUEUE = 1 << 14;

    static BackgroundServices start(
            ServerConfig config,
            Replica replica,
            Seat seat,
            ExpiryQueue expiry,
            BooleanSupplier diskFull,
            HeapSpaceGuard heap,
            MemberThreads threads,
            Metrics metrics,
            Closer closer) {
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        PeerNetwork peers = replica.peers();
        Proposer proposer = replica.proposer();
        RoundTrips roundTrips = new PeerMetrics(metrics, peers, replica.memberId()).roundTrips();
        threads.repeat(RoundTrips.EVERY, roundTrips::measure);
        ClusterLimits limits = new ClusterLimits(state, LevelServices.capacityOf(config));
        LeaseKeeper keeper = closer.register(new LeaseKeeper(
                expiry,
                state.leases(),
                new RaftLeader(
                        raft,
                        () -> state.standby().getActive(),
                        state::appliedIndex,
                        threads.pool("lease-backlog", 1, BACKLOG_QUEUE)),
                proposer::submitOnce,
                threads.replies(),
                System::nanoTime,
                new LeaseKeeper.Settings(config.electionTimeout(), config.leaseCheckpoints())));
        replica.applier().onLeadership(leadership -> keeper.leadershipChanged());
        keeper.start(threads.factory("lease"));
        LeaderLeases leases = new LeaderLeases(keeper, replica, config.requestTimeout());
        VoterStatus voter = new VoterStatus(replica);
        threads.repeat(MEMBERSHIP_INTERVAL, voter::tick);
        LeadershipTransfer handover =
                new LeadershipTransfer(raft, peers, replica.memberId(), threads.blocking(), config.electionTimeout());
        PriorityKeeper priority = new PriorityKeeper(
                replica, handover, config.peers().leaderPriority(), config.electionTimeout(), threads.timer());
        PriorityMetrics.bind(metrics, priority, handover);
        return new BackgroundServices(
                startMembership(config, threads, replica, seat),
                voter,
                handover,
                priority,
                keeper,
                leases,
                new SpaceAlarm(state, replica.quota(), proposer::submit, diskFull, heap, replica.memberId()),
                limits);
    }

    private static Membership startMembership(ServerConfig config, MemberThreads threads, Replica replica, Seat seat) {
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        Proposer proposer = replica.proposer();
        MembershipKeeper keeper = new MembershipKeeper(raft, state.members());
        threads.repeat(MEMBERSHIP_INTERVAL, keeper::tick);
        Membership membership = new Membership(
                state.members(),
                raft,
                replica.peers(),
                replica.leader(),
                proposer,
                threads.blocking(),
                new Membership.Settings(
                        replica.memberId(),
                        config.membership().maxLearners(),
                        config.membership().strictReconfigCheck(),
                        config.requestTimeout(),
                        config.heartbeatInterval(),
                        InstantSource.system(),
                        seat.displacedFrom()));
        replica.applier().membershipOrder().checkWith(membership.rule());
        if (config.membership().promoteWhenReady()) {
            SelfPromotion promotion = new SelfPromotion(replica.memberId(), state.members(), membership::promote);
            threads.repeat(SelfPromotion.INTERVAL, promotion::tick);
        }
        return membership;
    }

    /** Starts the periodic tasks that need a leader and a member that has published its attributes. */
    void startUpkeep(
            ServerConfig config,
            MemberThreads threads,
            Replica replica,
            SpaceGuard disk,
            HeapSpaceGuard heap,
            PeerHashes hashes) {
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        Proposer proposer = replica.proposer();

        ClusterVersionKeeper versions = new ClusterVersionKeeper(
                state.members(), () -> raft.leadership().ready(), proposer::submit);
        threads.repeat(ClusterVersionKeeper.INTERVAL, versions::tick);
        InboundPartitionDetector partitionDetector = new InboundPartitionDetector(
                () -> raft.leadership().self() ? raft.members().voters() : Set.of(),
                replica.peers()::isOneWay,
                System::nanoTime,
                () -> handover.beginHandOver().isPresent());
        threads.repeat(InboundPartitionDetector.INTERVAL, partitionDetector::tick);
        Runnable checkDisk = () -> disk.check(() -> borrowerOf(replica), System.nanoTime());
        checkDisk.run();
        threads.repeat(Duration.ofSeconds(1), checkDisk);
        threads.repeat(SPACE_ALARM_INTERVAL, space::follow);
        AutoCompactor compactor = new AutoCompactor(
                config.autoCompaction(),
                () -> state.store().currentRevision(),
                state.store()::gaps,
                () -> raft.leadership().self() && !state.standby().getActive(),
                revision -> proposer.submit(new Command.Compact(CompactionRequest.newBuilder()
                                .setRevision(revision)
                                .build()))
                        .thenApply(outcome -> true));
        if (!compactor.interval().isZero()) {
            threads.repeat(compactor.interval(), compactor::tick);
        }
        PeerRetention.serve(replica.peers(), compactor::limit);
        if (config.autoCompaction() instanceof AutoCompaction.NearQuota) {
            PeerRetention retention = new PeerRetention(
                    replica,
                    config.dataDir().resolve("member").resolve("peer-retention"),
                    threads.admin(),
                    config.electionTimeout());
            retention.tick();
            threads.repeat(PeerRetention.INTERVAL, retention::tick);
            QuotaCompactor nearQuota = new QuotaCompactor(
                    new ReplicaSpace(replica, disk, heap, retention), threads.pool("quota", 1, 1), System::nanoTime);
            space.throttleWith(nearQuota::throttle);
            threads.repeat(QuotaCompactor.INTERVAL, nearQuota::tick);
        }
        SpaceReclaimer reclaimer = new SpaceReclaimer(
                new Defragmenter(state, raft, proposer::submitNothing),
                () -> DiskReserve.spareBytes(config.dataDir()),
                threads.pool("reclaim", 1, 1),
                System::nanoTime);
        threads.repeat(SpaceReclaimer.INTERVAL, reclaimer::tick);
        startCorruptionChecks(config, threads, replica, hashes);
    }

    private static SpaceGuard.Borrower borrowerOf(Replica replica) {
        if (replica.raft().isReceivingSnapshot()) {
            return SpaceGuard.Borrower.TRANSFER;
        }
        return replica.state().isRewriting() ? SpaceGuard.Borrower.REWRITE : SpaceGuard.Borrower.NONE;
    }

    private static void startCorruptionChecks(
            ServerConfig config, MemberThreads threads, Replica replica, PeerHashes hashes) {
        threads.repeat(FenceLog.INTERVAL, new FenceLog(replica.state())::tick);
        CorruptionChecks checks = config.corruptionChecks();
        CorruptionMonitor monitor = new CorruptionMonitor(
                replica.memberId(),
                replica.state(),
                replica.raft(),
                hashes,
                replica.proposer()::submit,
                threads.blocking());
        if (!checks.statesEvery().isZero()) {
            threads.repeat(checks.statesEvery(), monitor::compareStates);
        }
        if (!checks.compactionsEvery().isZero()) {
            threads.repeat(checks.compactionsEvery(), monitor::compareCompactions);
        }
    }
}
