package io.metastore.server;

import io.metastore.raft.FatalHandler;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.RaftNode;
import io.metastore.raft.RaftStartException;
import io.metastore.server.auth.SimpleTokens;
import io.metastore.server.cluster.Bootstrap;
import io.metastore.server.cluster.ClusterPeers;
import io.metastore.server.cluster.DurableMembers;
import io.metastore.server.cluster.ForcedCluster;
import io.metastore.server.cluster.FormerLife;
import io.metastore.server.cluster.Parting;
import io.metastore.server.cluster.Publication;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.corruption.InitialCheck;
import io.metastore.server.corruption.PeerHashes;
import io.metastore.server.data.DataDirectory;
import io.metastore.server.data.Identity;
import io.metastore.server.data.SpaceGuard;
import io.metastore.server.data.StartException;
import io.metastore.server.monitoring.MemberMetrics;
import io.metastore.server.monitoring.RaftMetrics;
import io.metastore.server.peer.PeerDialer;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.server.replication.Applier;
import io.metastore.server.replication.OwnProposals;
import io.metastore.server.replication.ProposalService;
import io.metastore.server.replication.Replica;
import io.metastore.server.replication.Replicator;
import io.metastore.server.replication.TimeoutCause;
import io.metastore.server.slow.RoughClock;
import io.metastore.server.tls.ClientTls;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Quota;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.watch.WatchConfig;
import io.metastore.storage.watch.WatchHub;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts a member together, by hand and in order: the state, raft and the other members, what the member does by itself, and at
 * last what clients reach. One member.
 */
final class MemberBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(MemberBuilder.class);
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(20);
    private static final long RAFT_SNAPSHOT_BYTES = 256L << 20;
    /** Longer than many small requests take together. */
    private static final Duration LONG_APPLY = Duration.ofMillis(200);

    private static final int NAME_LOOKUP_QUEUE = 64;

    private final ServerConfig config;
    private final FatalHandler fatal;
    private final Closer closer;
    /** Set when it is open. */
    private final AtomicReference<@Nullable KvEngine> toAbandon = new AtomicReference<>();

    private final Commons commons;

    /** Completes when the cluster has removed this member. */
    private final CompletableFuture<Void> removal = new CompletableFuture<>();

    /** Completes when another member says that this one has served, and there is nothing here of that. */
    private final CompletableFuture<Void> dataLoss = new CompletableFuture<>();

    /** @param closer gets what is opened, however far the start gets */
    MemberBuilder(ServerConfig config, FatalHandler fatal, Closer closer) {
        this.config = config;
        this.fatal = (what, cause) -> {
            KvEngine opened = toAbandon.get();
            if (opened != null) {
                opened.abandon();
            }
            fatal.fatal(what, cause);
        };
        this.closer = closer;
        this.commons = Commons.of(
                config, closer, (thread, cause) -> this.fatal.fatal("thread " + thread.getName() + " died", cause));
    }

    /** Starts the member; returns when it serves. */
    RunningMember build(Runnable onRemoved, CompletableFuture<Void> closing)
            throws StartException, IOException, RaftStartException, ExecutionException, InterruptedException {
        DataDirectory data = closer.register(DataDirectory.open(config.dataDir()));
        PeerDialer dialer = new PeerDialer(ClientTls.load(config.peers().tls()));
        // Who has never taken part, as its first start was cut short, has nothing to go on from and starts as ever.
        boolean forced = config.forceNewCluster() && RaftNode.hasTakenPart(data.raft());
        Bootstrap first = Bootstrap.of(config, data, dialer);
        Identity identity = first.identity();
        closer.register(commons.threads());
        commons.repeat(RoughClock.TICK, commons.clock()::tick);
        MemberMetrics.slowApplies(commons.metrics(), commons.slow()::count);

        KvEngine engine = closer.register(openEngine(data));
        toAbandon.set(engine);
        MvccConfig storeConfig = MvccConfig.forHeap(Runtime.getRuntime().maxMemory());
        StateMachine state = closer.register(StateMachine.open(engine, storeConfig));
        LOG.debug("state opened revision={} appliedIndex={}", state.store().currentRevision(), state.appliedIndex());
        first.store(data, state.appliedIndex());
        Bootstrap known = state.members().members().isEmpty() ? first.withOthers(config) : first;
        Bootstrap bootstrap = forced ? known.alone() : known;
        state.store().compactor().start();
        WatchHub hub = startWatchHub(state);
        ExpiryQueue expiry = new ExpiryQueue(System::nanoTime);
        state.leases().addListener(expiry);
        Callers callers = Callers.of(commons, state);

        Quota quota = state.quota(config.quotaBytes());
        OwnProposals own = new OwnProposals(identity.memberId());
        long maxAnswerBytes = storeConfig.maxReadBytes();
        Applier applier = new Applier(state, quota, own, commons.slow(), commons.requests(), maxAnswerBytes);
        applier.onLeadership(MemberMetrics.leaderChanges(commons.metrics()));
        Runnable wasRemoved = () -> {
            removal.complete(null);
            onRemoved.run();
        };
        FormerLife formerLife = formerLife(data, state, bootstrap.founders().size() == 1);
        PeerNetwork peers = closer.register(ClusterPeers.start(
                config,
                bootstrap,
                state.members(),
                dialer,
                commons.threads().pool("peer-names", 1, NAME_LOOKUP_QUEUE),
                commons.threads().prefix(),
                commons.timer(),
                wasRemoved,
                formerLife));
        ProposalService.refuseMeanwhile(peers);
        PeerHashes hashes = new PeerHashes(state, peers, commons.admin(), config.requestTimeout());
        if (config.corruptionChecks().atStart()) {
            InitialCheck.run(identity.memberId(), state, hashes);
        }
        data.keepLogIn(config.walDir(), identity.memberId());
        // Forced or not: who began with others, and has nothing of what they agreed on, does not begin anew alone.
        RaftConfig raftConfig = raftConfig(data, known, peers);
        if (forced) {
            ForcedCluster.force(raftConfig, state.members(), applier);
        }
        SpaceGuard stateDisk = SpaceGuard.of(config.dataDir());
        // Before raft offers what is in the log: that is not on disk yet.
        DurableMembers members =
                new DurableMembers(state.members(), stateDisk::hasRoomNow, state::prepareSave, commons.admin());
        RaftNode raft = closer.register(RaftNode.start(raftConfig, applier, fatal, new RaftMetrics(commons.metrics())));
        if (!raft.members().equals(RaftMembers.ofVoters(List.of(identity.memberId())))) {
            formerLife.hasOthersInLog();
        }
        LOG.debug("raft log opened");
        Replicator replicator = startReplicator(identity.memberId(), raft, peers, own, applier);
        Replica replica = new Replica(identity.memberId(), state, quota, applier, peers, raft, replicator);
        startParting(replica, wasRemoved);
        commons.repeat(DurableMembers.INTERVAL, members::follow);
        HeapGarbage.ofServer(() -> applier.hasWorkedFor(LONG_APPLY))
                .ifPresent(garbage -> commons.repeat(HeapGarbage.EVERY, garbage::look));

        SpaceGuard disk = SpaceGuard.of(config.dataDir(), data.log());
        Duties duties = Duties.start(commons, replica, expiry, disk);
        // Meanwhile raft elects a leader, and offers what is in the log.
        ClientFront.Prepared front =
                new ClientFront(commons, replica, callers, duties).prepare(identity.clusterId(), hub, expiry);
        front.serveMetrics();
        await(raft.awaitReady(), Awaited.LEADER, identity.memberId(), closing);
        if (!formerLife.serves()) {
            throw Bootstrap.dataIsGone(identity.memberId());
        }
        LOG.debug("leader known leader={}", Long.toHexString(raft.leadership().leaderMemberId()));
        if (callers.tokens() instanceof SimpleTokens simple) {
            // From here on: a token in the part of the log that was replayed may long have ended.
            // Not after catching up: who has logged in while this member was away is to be known here.
            state.auth().addListener(simple);
            commons.repeat(Duration.ofSeconds(1), simple::expire);
        }
        if (!data.isNew()) {
            // The state on disk may be older than what clients were told, with permissions that are revoked since.
            // A new member catches up by publishing itself, as etcd does at every start.
            await(raft.reads().catchUp(), Awaited.AGREED_STATE, identity.memberId(), closing);
            LOG.debug("caught up appliedIndex={}", state.appliedIndex());
        }
        data.noteServing();
        Publication publication =
                new Publication(state.members(), replicator::submit, removal::isDone, closing::isDone);
        publication.publish(me(identity, config.advertiseClientUrls()), bootstrap.founders());
        duties.startUpkeep(commons, replica, disk, hashes);

        RunningMember member = front.serve();
        List<URI> reachable = BoundPorts.in(config.advertiseClientUrls(), member.addresses());
        if (!reachable.equals(config.advertiseClientUrls())) {
            publication.publish(me(identity, reachable), bootstrap.founders());
        }
        closer.register(duties.handover()::handOver); // the first to be done when the member stops
        // Until here damage is a reason not to start, and so is the loss of all data.
        engine.onDamage(damage -> fatal.fatal("the state is damaged", damage));
        var unused = dataLoss.thenRunAsync(
                () -> fatal.fatal("the data is gone", Bootstrap.dataIsGone(identity.memberId())), commons.admin());
        return member;
    }

    private KvEngine openEngine(DataDirectory data) throws IOException {
        if (config.storageEngine() == ServerConfig.StorageEngine.MEMORY) {
            return new MemoryEngine();
        }
        long nativeBytes = config.storageCacheBytes() > 0
                ? config.storageCacheBytes()
                : Long.getLong("metastore.native.bytes", EngineConfig.DEFAULT.nativeBytes());
        return RocksEngine.open(data.state(), EngineConfig.ofNativeBytes(nativeBytes));
    }

    private WatchHub startWatchHub(StateMachine state) {
        // What the heap is meant to be; the launcher lets it grow beyond that for single requests.
        long heapBytes =
                Long.getLong(HeapGarbage.STEADY_BYTES, Runtime.getRuntime().maxMemory());
        WatchHub hub = closer.register(WatchHub.start(
                state.store(),
                WatchConfig.forHeap(heapBytes),
                commons.threads().factory("catch-up"),
                cause -> fatal.fatal("watch hub", cause)));
        state.addListener(hub);
        return hub;
    }

    /** Knows from the data directory, before others can ask, whether this member has served from there. */
    private FormerLife formerLife(DataDirectory data, StateMachine state, boolean foundedAlone) throws IOException {
        // A state whose raft files are gone is no beginning: raft refuses it, and they may come back.
        boolean begins = state.appliedIndex() == 0 && !RaftNode.hasTakenPart(data.raft());
        if (begins && !foundedAlone) {
            data.noteNew();
        }
        return new FormerLife(
                state.members(),
                !data.isNew(),
                foundedAlone,
                begins,
                System::nanoTime,
                () -> dataIsLost(data, begins && foundedAlone));
    }

    private RaftConfig raftConfig(DataDirectory data, Bootstrap bootstrap, PeerNetwork peers) {
        Identity identity = bootstrap.identity();
        List<Long> founders = bootstrap.founders().stream().map(Member::id).toList();
        return RaftConfig.of("cluster-%x".formatted(identity.clusterId()), identity.memberId(), founders, data.raft())
                .withTimeouts(config.electionTimeout(), config.heartbeatInterval())
                .withReadTimeout(config.requestTimeout())
                .withSnapshotEvery(config.snapshotEntries(), RAFT_SNAPSHOT_BYTES)
                .withSnapshotBytesPerSecond(config.snapshotTransferBytes())
                .withFsync(config.fsync())
                .withTransport(peers);
    }

    private Replicator startReplicator(
            long memberId, RaftNode raft, PeerNetwork peers, OwnProposals own, Applier applier) {
        TimeoutCause timeouts = new TimeoutCause(raft, peers, memberId, config.electionTimeout());
        applier.onLeadership(timeouts::leadershipChanged);
        Replicator replicator = closer.register(new Replicator(
                raft,
                peers,
                own,
                timeouts,
                memberId,
                commons.random().nextLong(),
                config.maxRequestBytes(),
                commons.loops(),
                config.requestTimeout(),
                commons.requests()));
        commons.repeat(RETRY_PAUSE, replicator::retryParked);
        commons.repeat(Duration.ofMillis(500), () -> replicator.expire(System.nanoTime()));
        var unused = new ProposalService(raft, peers, config.maxRequestBytes());
        return replicator;
    }

    private void startParting(Replica replica, Runnable wasRemoved) {
        MemberStore members = replica.state().members();
        RaftNode raft = replica.raft();
        Parting parting = new Parting(
                replica.memberId(),
                members::removed,
                raft::isNeeded,
                () -> raft.isSoleVoter() && !members.members().isEmpty(),
                replica.peers()::keep,
                replica.peers()::forget,
                wasRemoved);
        commons.repeat(Parting.INTERVAL, parting::follow);
    }

    /** @param foundsAlone whether its next start would not wait for others, nor know that it had begun without data */
    private void dataIsLost(DataDirectory data, boolean foundsAlone) {
        if (foundsAlone) {
            try {
                data.noteLost();
            } catch (IOException failure) {
                LOG.warn("cannot note that the data of this member is gone", failure);
            }
        }
        dataLoss.complete(null);
    }

    /** What a start needs of the others, and why that may take long. */
    private enum Awaited {
        LEADER("a leader", "not enough members have started, or they do not reach each other"),
        AGREED_STATE("what the others have agreed on", "this member is far behind, or does not reach a majority");

        final String what;
        final String why;

        Awaited(String what, String why) {
            this.what = what;
            this.why = why;
        }
    }

    /** However long it takes, unless this member has no reason to go on. */
    private void await(CompletableFuture<Void> done, Awaited awaited, long memberId, CompletableFuture<Void> closing)
            throws ExecutionException, InterruptedException, StartException {
        CompletableFuture<?> ready = CompletableFuture.anyOf(done, removal, closing, dataLoss);
        while (true) {
            try {
                ready.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
                if (removal.isDone()) {
                    throw new StartException("the member has been permanently removed from the cluster");
                }
                if (closing.isDone()) {
                    throw new StartException("closed while it waited for " + awaited.what);
                }
                if (dataLoss.isDone()) {
                    throw Bootstrap.dataIsGone(memberId);
                }
                return;
            } catch (TimeoutException notYet) {
                LOG.warn("waiting for {}: {}", awaited.what, awaited.why);
            }
        }
    }

    private Member me(Identity identity, List<URI> clientUrls) {
        return new Member(
                identity.memberId(), config.name(), texts(config.advertisePeerUrls()), texts(clientUrls), false);
    }

    private static List<String> texts(List<URI> urls) {
        return urls.stream().map(URI::toString).toList();
    }
}
