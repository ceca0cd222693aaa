package io.metastore.server.internal.member.startup;

import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.etcdimport.ImportQuorum;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.member.copies.PlacementDriver;
import io.metastore.server.internal.member.founding.BootstrapDriver;
import io.metastore.server.internal.member.founding.JoinRequests;
import io.metastore.server.internal.member.running.ClusterPeers;
import io.metastore.server.internal.member.running.RunningDriver;
import io.metastore.server.internal.member.timeline.TimelineDriver;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.replication.ProposalService;
import io.metastore.server.internal.replication.corruption.PeerHashes;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.util.List;

/**
 * Phase 3 of a start: the member knows its cluster, listens to its peers, and has stored its identity.
 *
 * <p>On disk, in addition to {@link Opened}: {@code member/new}, {@code member/peers} and a {@link StopMark} may exist,
 * and a refused force leaves {@code member/forced}. The last step writes {@code member/identity} and
 * {@code member/history}, so a first start that fails earlier bootstraps nothing. This phase writes no Raft file.
 */
record Identified(
        Opened opened,
        Cluster cluster,
        RunningDriver exits,
        JoinRequests joins,
        PeerNetwork network,
        PeerHashes hashes) {
    private static final int HASH_CHECK_QUEUE = 64;

    /**
     * The cluster that this member belongs to.
     *
     * @param configured its members according to the data directory, the flags and discovery
     * @param forced whether {@code --force-new-cluster} drops all other members
     */
    record Cluster(Bootstrap configured, Seat seat, boolean forced) {
        Bootstrap effective() {
            return forced ? configured.alone() : configured;
        }

        Identity identity() {
            return configured.identity();
        }

        /** Whether this is the only member, as far as it knows before it replays the log. */
        boolean isAlone(StateMachine state) {
            int stored = state.members().members().size();
            return forced || (stored == 0 ? configured.founders().size() : stored) == 1;
        }
    }

    /** Runs this phase. A member that needs its peers to confirm its place waits for them without a timeout. */
    static Identified storeIdentity(Opened opened) throws StartException, IOException, InterruptedException {
        StartContext context = opened.context();
        Locked locked = opened.locked();
        DataDirectory data = opened.data();
        StateMachine state = opened.state();
        Cluster cluster = resolveCluster(locked, state);
        if (cluster.isAlone(state)) {
            locked.listeners().clients().listen();
        }
        RunningDriver exits = watchExits(locked, cluster, state);
        JoinRequests joins = new JoinRequests(context.config());
        PeerNetwork network = listenToPeers(locked, cluster, state, exits, joins);
        PeerHashes hashes = new PeerHashes(
                state,
                network,
                context.threads().pool("hash-check", 1, HASH_CHECK_QUEUE),
                context.threads().blocking(),
                context.config().requestTimeout());
        if (data.marks().isNewlyImported() && !cluster.forced()) {
            locked.listeners().clients().awaitsQuorum(true);
            ImportQuorum.await(
                    cluster.identity(), state.members().members(), locked.dialer(), context.closing()::isDone);
        }

        // Every port, certificate and key has proved usable. Only now does a first start bootstrap the member.
        locked.decision().bootstrap().store(data, state.appliedIndex());
        exits.timeline().store();
        if (locked.dialer().requiresSecret()) {
            data.marks().noteRequiresSecret(true);
        }
        LevelServices.markIfRestored(data, state);
        return new Identified(opened, cluster, exits, joins, network, hashes);
    }

    private static Cluster resolveCluster(Locked locked, StateMachine state)
            throws StartException, IOException, InterruptedException {
        ServerConfig config = locked.context().config();
        BootstrapDriver.Decision decision = locked.decision();
        PlacementDriver placement = new PlacementDriver(
                config,
                locked.driver().flags(),
                locked.data(),
                state,
                decision,
                LevelServices.isRestored(state),
                locked.context().host().onRemoved());
        if (placement.polls()) {
            locked.startProbes();
        }
        Seat seat = placement.await(locked.polls());
        if (!seat.identity().equals(decision.bootstrap().identity())) {
            return new Cluster(new Bootstrap(seat.identity(), List.of(), List.of()), seat, decision.forced());
        }
        boolean hasMemberList = !state.members().members().isEmpty();
        Bootstrap bootstrap = decision.bootstrap();
        return new Cluster(hasMemberList ? bootstrap : bootstrap.withOthers(config), seat, decision.forced());
    }

    private static RunningDriver watchExits(Locked locked, Cluster cluster, StateMachine state)
            throws StartException, IOException {
        StartContext context = locked.context();
        RunningDriver exits = RunningDriver.watch(
                context.config(),
                locked.driver().flags(),
                locked.data(),
                state,
                cluster.effective(),
                cluster.seat(),
                LevelServices.isRestored(state),
                cluster.forced());
        exits.timeline().restoredFrom(Origin.digestsIn(locked.data().directory().resolve("member")));
        var _ = exits.exit().thenAccept(context.exit()::complete);
        var unusedRemoval = exits.removal().thenRun(context::removed);
        return exits;
    }

    private static PeerNetwork listenToPeers(
            Locked locked, Cluster cluster, StateMachine state, RunningDriver exits, JoinRequests joins)
            throws IOException {
        StartContext context = locked.context();
        PeerNetwork network = ClusterPeers.start(
                context.config(),
                cluster.effective(),
                cluster.seat(),
                cluster.forced(),
                state,
                locked.dialer(),
                context.newNameLookupPool(),
                context.threads().prefix(),
                context.caughtUp(),
                exits,
                joins);
        context.closer().register(network);
        context.host().faults().attach(network);
        ProposalService.refuseMeanwhile(network);
        return network;
    }

    StartContext context() {
        return opened.context();
    }

    long memberId() {
        return cluster.identity().memberId();
    }

    TimelineDriver timeline() {
        return exits.timeline();
    }
}
