package io.metastore.server;

import io.metastore.api.rpc.CompactionRequest;
import io.metastore.raft.RaftNode;
import io.metastore.server.cluster.ClusterVersionKeeper;
import io.metastore.server.cluster.LeaderHandover;
import io.metastore.server.cluster.Membership;
import io.metastore.server.cluster.MembershipKeeper;
import io.metastore.server.cluster.SelfPromotion;
import io.metastore.server.cluster.UncalledLeader;
import io.metastore.server.compaction.AutoCompactor;
import io.metastore.server.config.CorruptionChecks;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.corruption.CorruptionMonitor;
import io.metastore.server.corruption.PeerHashes;
import io.metastore.server.data.SpaceAlarm;
import io.metastore.server.data.SpaceGuard;
import io.metastore.server.lease.LargeLeases;
import io.metastore.server.lease.LeaderLeases;
import io.metastore.server.lease.LeaseKeeper;
import io.metastore.server.lease.RaftLeader;
import io.metastore.server.monitoring.PeerMetrics;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.server.peer.RoundTrips;
import io.metastore.server.replication.Replica;
import io.metastore.server.replication.Replicator;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;

/** What the member does by itself and on behalf of its clients. */
record Duties(
        Membership membership, LeaderHandover handover, LeaseKeeper keeper, LeaderLeases leases, SpaceAlarm space) {
    private static final Duration FOLLOW_PAUSE = Duration.ofMillis(100);

    static Duties start(Commons commons, Replica replica, ExpiryQueue expiry, SpaceGuard disk) {
        ServerConfig config = commons.config();
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        PeerNetwork peers = replica.peers();
        Replicator replicator = replica.replicator();
        RoundTrips roundTrips = new PeerMetrics(commons.metrics(), peers, replica.memberId()).roundTrips();
        commons.repeat(RoundTrips.EVERY, roundTrips::measure);
        LeaseKeeper keeper = commons.closer()
                .register(new LeaseKeeper(
                        expiry,
                        state.leases(),
                        new LargeLeases(state.leases(), replicator::submitAsLeader),
                        new RaftLeader(raft),
                        replicator::submit,
                        commons.replies(),
                        System::nanoTime,
                        new LeaseKeeper.Settings(config.electionTimeout(), config.leaseCheckpoints())));
        replica.applier().onLeadership(leadership -> keeper.leadershipChanged());
        keeper.start(commons.threads().factory("lease"));
        LeaderLeases leases = new LeaderLeases(keeper, raft, peers, config.requestTimeout());
        commons.repeat(LeaderLeases.RETRY_PAUSE, leases::retry);
        return new Duties(
                startMembership(commons, replica),
                new LeaderHandover(raft, peers, replica.memberId(), commons.timer(), config.electionTimeout()),
                keeper,
                leases,
                new SpaceAlarm(state, replica.quota(), replicator::submit, disk::isFull, replica.memberId()));
    }

    private static Membership startMembership(Commons commons, Replica replica) {
        ServerConfig config = commons.config();
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        Replicator replicator = replica.replicator();
        MembershipKeeper keeper = new MembershipKeeper(raft, state.members(), replicator::submitNothing);
        commons.repeat(FOLLOW_PAUSE, keeper::follow);
        Membership membership = new Membership(
                state.members(),
                raft,
                replica.peers(),
                replicator::submit,
                commons.timer(),
                new Membership.Settings(
                        replica.memberId(),
                        config.maxLearners(),
                        config.strictReconfigCheck(),
                        config.requestTimeout(),
                        InstantSource.system()));
        if (config.promoteWhenReady()) {
            SelfPromotion promotion = new SelfPromotion(replica.memberId(), state.members(), membership::promote);
            commons.repeat(SelfPromotion.INTERVAL, promotion::follow);
        }
        return membership;
    }

    /** What begins only when there is a leader and the others know this member. */
    void startUpkeep(Commons commons, Replica replica, SpaceGuard disk, PeerHashes hashes) {
        StateMachine state = replica.state();
        RaftNode raft = replica.raft();
        Replicator replicator = replica.replicator();
        ClusterVersionKeeper versions = new ClusterVersionKeeper(
                state.members(), () -> raft.leadership().ready(), replicator::submit);
        commons.repeat(ClusterVersionKeeper.INTERVAL, versions::follow);
        UncalledLeader uncalled = new UncalledLeader(
                () -> raft.leadership().self() ? raft.members().voters() : Set.of(),
                replica.peers()::isOneWay,
                System::nanoTime,
                () -> handover.beginHandOver().isPresent());
        commons.repeat(UncalledLeader.INTERVAL, uncalled::follow);
        disk.check();
        commons.repeat(Duration.ofSeconds(1), () -> {
            disk.check();
            space.follow();
        });
        AutoCompactor compactor = new AutoCompactor(
                commons.config().autoCompaction(),
                () -> state.store().currentRevision(),
                () -> raft.leadership().self(),
                revision -> replicator
                        .submit(new Command.Compact(CompactionRequest.newBuilder()
                                .setRevision(revision)
                                .build()))
                        .thenApply(outcome -> true));
        if (!compactor.interval().isZero()) {
            commons.repeat(compactor.interval(), compactor::tick);
        }
        startCorruptionChecks(commons, replica, hashes);
    }

    private static void startCorruptionChecks(Commons commons, Replica replica, PeerHashes hashes) {
        CorruptionChecks checks = commons.config().corruptionChecks();
        CorruptionMonitor monitor = new CorruptionMonitor(
                replica.memberId(), replica.state(), replica.raft(), hashes, replica.replicator()::submit);
        if (!checks.statesEvery().isZero()) {
            commons.repeat(checks.statesEvery(), monitor::compareStates);
        }
        if (!checks.compactionsEvery().isZero()) {
            commons.repeat(checks.compactionsEvery(), monitor::compareCompactions);
        }
    }
}
