package io.metastore.server.internal.member.startup;

import io.metastore.raft.FatalHandler;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.RaftNode;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.log.LogScan;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.scheduler.WritePacer;
import io.metastore.server.internal.features.backup.continuous.write.ContinuousBackup;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.metrics.MemberMetrics;
import io.metastore.server.internal.member.metrics.RaftMetrics;
import io.metastore.server.internal.member.running.RunningDriver;
import io.metastore.server.internal.member.timeline.ForcedCluster;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.replication.Applier;
import io.metastore.server.internal.replication.Backlogs;
import io.metastore.server.internal.replication.LeaderCalls;
import io.metastore.server.internal.replication.LogReader;
import io.metastore.server.internal.replication.OwnProposals;
import io.metastore.server.internal.replication.ProposalGate;
import io.metastore.server.internal.replication.ProposalService;
import io.metastore.server.internal.replication.Proposer;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.TimeoutCause;
import io.metastore.server.internal.replication.cluster.LeaderLog;
import io.metastore.server.internal.replication.corruption.InitialCheck;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Quota;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Phase 4 of a start: Raft runs, so the member votes, replicates and applies entries. It may not know a leader yet.
 *
 * <p>On disk, in addition to {@link Identified}: the Raft log, its link into {@code --wal-dir}, the vote and snapshots.
 * With {@code --force-new-cluster}, the log has the entries that drop the other members, and {@code member/forced}
 * exists. From here on, applied entries change the state, and a continuous backup writes its files.
 */
record Replicating(Identified identified, Replica replica) {
    private static final Logger LOG = LoggerFactory.getLogger(Replicating.class);
    private static final long RAFT_SNAPSHOT_BYTES = 256L << 20;

    /** Runs this phase. */
    static Replicating startRaft(Identified identified)
            throws StartException, IOException, RaftStartException, ExecutionException, InterruptedException {
        StartContext context = identified.context();
        ServerConfig config = context.config();
        MemberThreads threads = context.threads();
        Opened opened = identified.opened();
        StateMachine state = opened.state();
        PeerNetwork network = identified.network();
        long memberId = identified.memberId();
        if (config.corruptionChecks().atStart()) {
            InitialCheck.run(memberId, state, identified.hashes());
        }
        Quota quota = state.quota(config.storage().quotaBytes())
                .within(opened.engine(), context.memory().engineBytes());
        OwnProposals own = new OwnProposals(memberId, context.memory().proposalBytes());
        Applier applier = createApplier(opened, memberId, own);

        RaftConfig raftConfig = prepareLog(identified, applier);
        // Created before Raft replays the log, because replayed membership changes are not flushed yet.
        ReplicaTasks tasks = new ReplicaTasks(identified);
        ContinuousBackup backup = config.backup().isPresent() ? startBackup(identified, applier) : null;
        RaftNode raft = startNode(identified, raftConfig, applier);
        checkOtherMembers(identified, raft);
        LOG.debug("raft log opened");
        if (!config.peers().listeners().isEmpty()) {
            network.storeKey(); // after a force, which deletes the file
        }
        if (backup != null) {
            backup.readLogFrom(LogReader.of(raft));
            threads.repeat(backup.tickInterval(), () -> backup.tick(raft.reads()::catchUp));
        }

        Proposer proposer = startProposer(identified, raft, own, applier);
        LeaderCalls leader = new LeaderCalls(raft::latestLeadership, network, threads.timer());
        applier.onLeadership(leader::leadershipChanged);
        Backlogs.serve(raft, network);
        Backlogs backlogs =
                new Backlogs(memberId, opened.engine(), state.members(), applier, network, config.electionTimeout());
        WritePacer pacer = new WritePacer(backlogs, threads.timer(), config.heartbeatInterval());
        Replica replica = new Replica(memberId, state, quota, applier, network, raft, proposer, leader, pacer);
        tasks.start(replica);
        opened.raftStarted(raft);
        return new Replicating(identified, replica);
    }

    private static Applier createApplier(Opened opened, long memberId, OwnProposals own) {
        StateMachine state = opened.state();
        Instrumentation instrumentation = opened.instrumentation();
        CatchUpGuard catchUpGuard = opened.context().catchUpGuard();
        Applier applier = new Applier(
                state, own, instrumentation.slowApplies(), instrumentation.requests(), opened.maxReadBytes());
        applier.limitReplay(entryBytes -> catchUpGuard.canReplay(entryBytes, state, memberId));
        applier.onLeadership(new LeaderLog(state.members()));
        applier.onLeadership(MemberMetrics.leaderChanges(instrumentation.metrics()));
        return applier;
    }

    /** Places the log, and appends the entries of a force to it. Returns the configuration to start Raft with. */
    private static RaftConfig prepareLog(Identified identified, Applier applier)
            throws StartException, IOException, RaftStartException {
        StartContext context = identified.context();
        ServerConfig config = context.config();
        Opened opened = identified.opened();
        DataDirectory data = opened.data();
        Identified.Cluster cluster = identified.cluster();
        data.logLocation().keepIn(config.walDir(), identified.memberId());
        PeerTransport peers =
                context.catchUpGuard().inFrontOf(identified.network(), opened.state(), identified.memberId());
        // Even when forced, a member that began with peers and has no committed entry must not bootstrap alone.
        RaftConfig raftConfig = raftConfig(context, data, cluster.configured(), peers);
        if (cluster.forced()) {
            List<Command> timeline = identified.timeline().forcingCommands();
            ForcedCluster.force(raftConfig, data, cluster.seat(), applier, timeline);
        }
        data.marks().noteForce(config.membership().forceNewCluster());
        return raftConfig;
    }

    private static RaftConfig raftConfig(
            StartContext context, DataDirectory data, Bootstrap bootstrap, PeerTransport peers) {
        ServerConfig config = context.config();
        Identity identity = bootstrap.identity();
        List<Long> initialMemberIds =
                bootstrap.founders().stream().map(Member::id).toList();
        return RaftConfig.of(
                        "cluster-" + Long.toHexString(identity.clusterId()),
                        identity.memberId(),
                        initialMemberIds,
                        data.raft(),
                        peers)
                .withTimeouts(config.electionTimeout(), config.heartbeatInterval())
                .withReadTimeout(config.requestTimeout())
                .withSnapshotEvery(config.snapshotEntries(), RAFT_SNAPSHOT_BYTES)
                .withSnapshotBytesPerSecond(config.snapshotTransferBytes())
                .withMaxInFlightBytes(context.memory().proposalBytes())
                .withFsync(config.storage().fsync());
    }

    private static ContinuousBackup startBackup(Identified identified, Applier applier) throws IOException {
        StartContext context = identified.context();
        Opened opened = identified.opened();
        long clusterId = identified.cluster().identity().clusterId();
        boolean isNew = opened.data().marks().isNew();
        ContinuousBackup backup = ContinuousBackup.start(
                context.config(),
                opened.state(),
                clusterId,
                context.threads().factory("backup"),
                () -> isNew && !context.caughtUp().isDone());
        context.closer().register(backup);
        applier.onEntries(backup.listener());
        backup.bindTo(opened.instrumentation().metrics());
        return backup;
    }

    private static RaftNode startNode(Identified identified, RaftConfig raftConfig, Applier applier)
            throws StartException, RaftStartException {
        StartContext context = identified.context();
        RunningDriver exits = identified.exits();
        Instrumentation instrumentation = identified.opened().instrumentation();
        RaftMetrics metrics = new RaftMetrics(
                instrumentation.metrics(), instrumentation.slowApplies().clocks());
        FatalHandler fatal = (description, cause) -> context.fatal().fatal(description, exits.raftFailed(cause));
        LogScan logScan = identified.opened().locked().logScan();
        try {
            return context.closer().register(RaftNode.start(raftConfig, applier, fatal, metrics, logScan));
        } catch (RaftStartException failure) {
            context.catchUpGuard().explain(failure);
            if (exits.raftFailed(failure) instanceof StartException explained) {
                throw explained;
            }
            throw failure;
        }
    }

    /** Requires a peer port if the log names other voters, and reports any other member to the data loss detector. */
    private static void checkOtherMembers(Identified identified, RaftNode raft) throws StartException {
        ServerConfig config = identified.context().config();
        long memberId = identified.memberId();
        if (config.peers().listeners().isEmpty()
                && raft.members().voters().stream().anyMatch(id -> id != memberId)) {
            throw new StartException(
                    config.dataDir() + " belongs to a cluster with other voters, but this member has no"
                            + " peer port: start it with cluster() or join(), or set --listen-peer-urls");
        }
        if (!raft.members().equals(RaftMembers.ofVoters(List.of(memberId)))) {
            identified.exits().dataLoss().hasOthersInLog();
        }
    }

    private static Proposer startProposer(Identified identified, RaftNode raft, OwnProposals own, Applier applier) {
        ServerConfig config = identified.context().config();
        MemberThreads threads = identified.context().threads();
        Closer closer = identified.context().closer();
        PeerNetwork peers = identified.network();
        long memberId = identified.memberId();
        RequestMetrics metrics = identified.opened().instrumentation().requests();
        ProposalGate gate = new ProposalGate(identified.opened().state());
        TimeoutCause timeouts = new TimeoutCause(raft, peers, memberId, config.electionTimeout());
        applier.onLeadership(timeouts::leadershipChanged);
        Proposer proposer = closer.register(new Proposer(
                raft,
                peers,
                own,
                timeouts,
                memberId,
                new SecureRandom().nextLong(),
                config.maxRequestBytes(),
                threads.replies(),
                config.requestTimeout(),
                metrics,
                threads.timer(),
                gate,
                applier.membershipOrder()));
        threads.repeat(Duration.ofMillis(500), () -> proposer.expire(System.nanoTime()));
        ProposalService.register(raft, peers, config.maxRequestBytes(), gate, applier.membershipOrder());
        return proposer;
    }

    StartContext context() {
        return identified.context();
    }

    Opened opened() {
        return identified.opened();
    }
}
