package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.entity.EnumOutter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.metastore.raft.FatalHandler;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftException;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.ReadBarrier;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.internal.rpc.LeaderCheck;
import io.metastore.raft.internal.rpc.PeerRequests;
import io.metastore.raft.internal.rpc.VoteGuard;
import io.metastore.raft.internal.runtime.ApplyLag;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.runtime.RaftThreads;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotRateLimiter;
import io.metastore.raft.internal.snapshot.SnapshotTaker;
import io.metastore.raft.internal.snapshot.SnapshotTrigger;
import io.metastore.raft.internal.storage.AppliedHint;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.ElectionLog;
import io.metastore.raft.internal.storage.JraftLogStorage;
import io.metastore.raft.internal.workaround.CommitIndexBroadcaster;
import io.metastore.raft.internal.workaround.ElectionTiming;
import io.metastore.raft.internal.workaround.FastFailover;
import io.metastore.raft.internal.workaround.LeaderAppender;
import io.metastore.raft.internal.workaround.LogTruncator;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.internal.workaround.SnapshotRefresh;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * Creates and connects the components of one node. {@link NodeStarter} then starts them, and {@link NodeShutdown} stops
 * them. Those classes and {@link ApplyEvents} read the fields; the public methods are for {@code RaftNode}.
 */
public final class NodeComponents {

    final RaftConfig config;
    final ReplicatedStateMachine machine;
    final RaftObserver observer;
    final FatalErrors fatal;
    final PeerId self;
    final RaftThreads threads;
    final NodeStatus nodeStatus;
    final PatchedNode node;
    final CompletableFuture<Void> ready = new CompletableFuture<>();

    // ---- storage
    final NodeFiles files;
    final AppliedHint appliedMark;
    final ElectionLog electionLog;
    final JraftLogStorage logStorage;
    private final LogTruncator logTruncator;
    private final LogStatus logStatus;

    // ---- elections and membership
    final LongSupplier currentTerm;
    final LeaderCheck leaderCheck;
    final VoteGuard voteGuard;
    final ElectionTiming elections;
    final FastFailover failover;
    final Reconfiguration reconfiguration;

    // ---- reads and writes
    final ReadBarrierControl reads;
    final CommitIndexBroadcaster commitBroadcaster;
    final LeaderAppender appender;
    final ApplyLag lag;
    private final ProposalAdmission proposals;

    // ---- snapshots
    final SnapshotFiles snapshotFiles;
    final SnapshotTaker snapshotTaker;
    final SnapshotTrigger snapshots;
    final SnapshotRefresh snapshotRefresh;

    // ---- peers
    final PeerProgress progress = new PeerProgress();
    final Followers followers;
    final PeerRequests peerRequests;
    final AutoCloseable listening;

    /** Assembles the node. Its last step listens to the transport, so requests can arrive before jraft has started. */
    public NodeComponents(
            RaftConfig config,
            ReplicatedStateMachine machine,
            FatalHandler handler,
            RaftObserver observer,
            NodeFiles files,
            ReadBarrierControl.Factory barriers)
            throws IOException {
        this.config = config;
        this.observer = observer;
        this.machine = machine;
        this.files = files;
        SegmentedLog segments = files.segments();
        fatal = new FatalErrors(handler, this::failed);
        self = PeerIds.of(config.memberId());
        threads = new RaftThreads(config.memberId(), fatal);
        appliedMark = new AppliedHint(Directories.appliedMark(config.dir()), segments, threads::soonOnSnapshotThread);
        logStorage = new JraftLogStorage(segments, self, appliedMark::last, fatal);
        nodeStatus = new NodeStatus(fatal, logStorage::isSoleVoter);
        node = new PatchedNode(config.group(), self);
        long storedTerm = files.storedTerm(); // requests can arrive before jraft has read it
        currentTerm = () -> Math.max(storedTerm, node.currentTerm());
        appliedMark.applied(machine.appliedIndex(), machine.appliedTerm(), storedTerm);
        electionLog =
                new ElectionLog(Directories.elections(config.dir()), threads::soonOnSnapshotThread, node::lastEntry);
        leaderCheck = new LeaderCheck(appliedMark::last, electionLog, currentTerm, fatal);

        voteGuard = new VoteGuard(node, config, segments, threads::soonOnSnapshotThread);
        elections = new ElectionTiming(node);
        reconfiguration = new Reconfiguration(node, nodeStatus, config.memberId());
        QuorumRounds rounds = new QuorumRounds(
                node,
                config.group(),
                nodeStatus,
                threads.node(),
                config.transport().eventLoop().orElse(threads.timer()));
        reads = barriers.create(config, rounds, threads.timer());
        commitBroadcaster = CommitIndexBroadcaster.of(node);
        appender = new LeaderAppender(node, threads.node(), commitBroadcaster::broadcast);
        proposals = new ProposalAdmission(nodeStatus, appender, config.maxInFlightBytes());

        snapshotFiles = new SnapshotFiles(
                Directories.snapshot(config.dir()),
                config.fsync(),
                machine,
                threads.snapshot(),
                threads.names().factory("raft-download"),
                fatal,
                observer);
        var snapshotLimiter = new SnapshotRateLimiter(config.snapshotBytesPerSecond(), System::nanoTime);
        followers = new Followers(config, node, nodeStatus, progress, segments, snapshotFiles, snapshotLimiter);
        logTruncator = new LogTruncator(
                node, segments, config.segmentBytes() / 2, followers::isReplicated, followers::canKeepLog);
        lag = new ApplyLag(machine.appliedIndex(), System.nanoTime());
        logStatus = new LogStatus(node, nodeStatus, segments, lag);
        snapshotTaker = new SnapshotTaker(node, machine, nodeStatus, fatal);
        long snapshotIndex = files.snapshotIndex();
        snapshots = new SnapshotTrigger(
                threads.snapshot(),
                snapshotTaker::take,
                config.snapshotEveryEntries(),
                config.snapshotEveryBytes(),
                followers::postponesSnapshots,
                followers::retainsLog,
                Math.max(0, machine.appliedIndex() - snapshotIndex),
                segments.bytesAfter(snapshotIndex) - segments.bytesAfter(machine.appliedIndex()));
        snapshotRefresh = new SnapshotRefresh(
                followers::isSnapshotOutdated, snapshots::request, System::nanoTime, threads.timer());

        failover = new FastFailover(node, threads.node(), config.heartbeatInterval());
        peerRequests = new PeerRequests(
                node,
                leaderCheck,
                voteGuard,
                config.transport().hasOwnThreads(),
                failover,
                reads::forgetConfirmation,
                threads.names(),
                snapshotLimiter,
                threads.timer(),
                observer,
                lag);
        listening = config.transport().listen(config.memberId(), peerRequests);
    }

    long recoverIfNeeded(long term, ApplyLoop applyLoop) {
        long index = voteGuard.recoveryIndex(term);
        if (index > 0) {
            applyLoop.awaitRecovery(term, index);
            appender.append(new LeaderAppender.Append(machine.recoveryEntry(), term, status -> {}, rejection -> {}));
        }
        return index;
    }

    private void failed() {
        nodeStatus.stepDown();
        reads.close();
        ready.completeExceptionally(new RaftException.Refused(RaftException.Reason.STOPPED, "the member has failed"));
        // On another thread, because jraft may hold locks here. The node steps down and stays inactive.
        var error = new com.alipay.sofa.jraft.error.RaftException(
                EnumOutter.ErrorType.ERROR_TYPE_STATE_MACHINE, RaftError.ESTATEMACHINE, "the member has failed");
        threads.onOwnThread(() -> node.onError(error));
    }

    public PatchedNode node() {
        return node;
    }

    public NodeStatus nodeStatus() {
        return nodeStatus;
    }

    public CompletableFuture<Void> ready() {
        return ready;
    }

    public JraftLogStorage logStorage() {
        return logStorage;
    }

    public LogTruncator logTruncator() {
        return logTruncator;
    }

    public LogStatus logStatus() {
        return logStatus;
    }

    public Reconfiguration reconfiguration() {
        return reconfiguration;
    }

    public ReadBarrier readBarrier() {
        return reads.barrier();
    }

    public ProposalAdmission proposals() {
        return proposals;
    }

    public SnapshotFiles snapshotFiles() {
        return snapshotFiles;
    }

    public SnapshotTrigger snapshots() {
        return snapshots;
    }

    public SnapshotRefresh snapshotRefresh() {
        return snapshotRefresh;
    }

    public Followers followers() {
        return followers;
    }
}
