package io.metastore.raft;

import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import io.metastore.raft.internal.node.Followers;
import io.metastore.raft.internal.node.LogStatus;
import io.metastore.raft.internal.node.NodeComponents;
import io.metastore.raft.internal.node.NodeFiles;
import io.metastore.raft.internal.node.NodeShutdown;
import io.metastore.raft.internal.node.NodeStarter;
import io.metastore.raft.internal.node.ProposalAdmission;
import io.metastore.raft.internal.node.ReadBarrierControl;
import io.metastore.raft.internal.node.Reconfiguration;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.ReadIndexSource;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotTrigger;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.JraftLogStorage;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.internal.workaround.JraftGlobals;
import io.metastore.raft.internal.workaround.JraftSignal;
import io.metastore.raft.internal.workaround.LogTruncator;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.internal.workaround.SnapshotRefresh;
import io.metastore.raft.internal.workaround.SnapshotReplacement;
import io.metastore.raft.log.LogScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One member of a Raft group: proposals, linearizable reads, snapshots and configuration changes. All methods may be
 * called from any thread; only {@link #start}, {@link #truncateLog}, {@link #readCommitted} and {@link #close} block.
 */
public final class RaftNode implements AutoCloseable {

    static {
        JraftGlobals.initialize();
        JraftSignal.leaveAlone();
    }

    private final RaftConfig config;
    private final NodeComponents parts;
    private final PatchedNode node;
    private final NodeStatus nodeStatus;
    private final JraftLogStorage logStorage;
    private final LogTruncator logTruncator;
    private final LogStatus logStatus;
    private final Reconfiguration reconfiguration;
    private final ReadBarrier reads;
    private final ProposalAdmission proposals;
    private final SnapshotFiles snapshotFiles;
    private final SnapshotTrigger snapshots;
    private final SnapshotRefresh snapshotRefresh;
    private final Followers followers;

    /**
     * Starts a member.
     *
     * @throws RaftStartException if its files are corrupt or inconsistent
     */
    public static RaftNode start(RaftConfig config, ReplicatedStateMachine machine, FatalHandler handler)
            throws RaftStartException {
        return start(config, machine, handler, RaftObserver.NONE);
    }

    /**
     * Starts a member with an observer.
     *
     * @param observer receives events and their durations
     */
    public static RaftNode start(
            RaftConfig config, ReplicatedStateMachine machine, FatalHandler handler, RaftObserver observer)
            throws RaftStartException {
        return start(config, machine, handler, observer, null);
    }

    /**
     * Starts a member whose log may have been scanned in advance.
     *
     * @param scan null to scan the log now
     */
    public static RaftNode start(
            RaftConfig config,
            ReplicatedStateMachine machine,
            FatalHandler handler,
            RaftObserver observer,
            @Nullable LogScan scan)
            throws RaftStartException {
        try {
            Directories.create(config.dir());
            NodeFiles files = NodeFiles.open(DirectoryLock.acquire(config.dir()), config, machine, observer, scan);
            return new RaftNode(config, startOn(files, config, machine, handler, observer));
        } catch (IOException e) {
            throw new RaftStartException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Assembles and starts the node, or releases its files. */
    private static NodeComponents startOn(
            NodeFiles files,
            RaftConfig config,
            ReplicatedStateMachine machine,
            FatalHandler handler,
            RaftObserver observer)
            throws IOException, RaftStartException {
        try {
            NodeComponents parts = new NodeComponents(config, machine, handler, observer, files, Reads::new);
            NodeStarter.start(parts);
            return parts;
        } catch (IOException | RaftStartException | RuntimeException e) {
            files.release();
            throw e;
        }
    }

    /**
     * Whether the member's files show that it has seen a leader or voted. If not, its log is empty.
     *
     * @param dir the directory from its {@link RaftConfig}
     */
    public static boolean hasTakenPart(Path dir) {
        return Vote.exists(Directories.meta(dir));
    }

    /** Initializes jraft's classes. Optional: calling it early on another thread shortens the first {@link #start}. */
    public static void preload() {
        JraftGlobals.loadMessages();
    }

    private RaftNode(RaftConfig config, NodeComponents parts) {
        this.config = config;
        this.parts = parts;
        this.node = parts.node();
        this.nodeStatus = parts.nodeStatus();
        this.logStorage = parts.logStorage();
        this.logTruncator = parts.logTruncator();
        this.logStatus = parts.logStatus();
        this.reconfiguration = parts.reconfiguration();
        this.reads = parts.readBarrier();
        this.proposals = parts.proposals();
        this.snapshotFiles = parts.snapshotFiles();
        this.snapshots = parts.snapshots();
        this.snapshotRefresh = parts.snapshotRefresh();
        this.followers = parts.followers();
    }

    // ---- operations

    /**
     * Proposes an entry. The state machine or {@link Proposal#failed} reports the outcome. Rejected unless this member
     * is the leader.
     */
    public void propose(Proposal proposal) {
        proposals.propose(proposal);
    }

    /** The barrier for linearizable reads. */
    public ReadBarrier reads() {
        return reads;
    }

    /** Takes a snapshot of the applied state; completes when it is durable. */
    public CompletableFuture<Void> snapshotNow() {
        return snapshots.request();
    }

    /**
     * Like {@link #snapshotNow}, but also replaces a snapshot that is up to date, to release its files. That needs a new
     * entry, for which this method blocks up to the read timeout. If none is applied, the up-to-date snapshot stays.
     *
     * @param proposeNoOp proposes an entry that changes nothing; on a follower it must forward the entry to the leader
     */
    public CompletableFuture<Void> replaceSnapshot(Runnable proposeNoOp) throws InterruptedException {
        SnapshotReplacement.prepare(
                this::appliedIndex, proposeNoOp, leadership().hasLeader() ? config.readTimeout() : Duration.ZERO);
        return snapshots.request();
    }

    /** The total size of the latest snapshot's files; 0 if there is none. */
    public long snapshotBytes() {
        return snapshotFiles.newestBytes();
    }

    /** Whether this member is receiving a snapshot, whose files take space beside its state until they replace it. */
    public boolean isReceivingSnapshot() {
        return snapshotFiles.isReceiving();
    }

    /**
     * Whether a follower is receiving a snapshot or the entries after it. Further snapshots would truncate those entries,
     * and the follower would have to start over.
     */
    public boolean isFollowerRecovering() {
        return followers.isAnyRecovering();
    }

    /** See {@link Followers#retainsLog}. */
    boolean retainsLog() {
        return followers.retainsLog();
    }

    /**
     * Frees the disk space of the entries that the latest snapshot covers, unless a reachable follower needs them.
     * Blocks.
     */
    public void truncateLog() throws IOException, InterruptedException {
        logTruncator.truncate(snapshotFiles.newestIndex());
    }

    // ---- membership

    /** The latest configuration in the local log; empty until a joining member receives one. */
    public RaftMembers members() {
        return reconfiguration.members();
    }

    /** Whether {@code member} is a voter in the latest configuration, and that configuration is final and committed. */
    public boolean isCommittedVoter(long member) {
        ConfigurationEntry latest = node.latestConfiguration();
        return latest.isStable()
                && latest.contains(PeerIds.of(member))
                && latest.getId().getIndex() <= committedIndex();
    }

    /**
     * Changes the configuration; leader only, one change at a time. A new voter catches up first. Fails if the change
     * is rejected or aborted, or if its outcome is unknown. The leader of two voters does not remove itself: it
     * transfers leadership, and the caller retries on the new leader. Reads rely on each change adding or removing at
     * most one voter.
     */
    public CompletableFuture<Void> changeMembers(RaftMembers members) {
        if (leadership().self() && members.learners().stream().anyMatch(id -> !followers.isConnected(id))) {
            var _ = snapshotRefresh.refresh(); // while the new member starts
        }
        return reconfiguration.change(members);
    }

    /**
     * Starts a leadership transfer to a voter, which first receives the whole log. The transfer finishes or aborts
     * within an election timeout, or within two if the target is still acknowledging entries that were in flight.
     *
     * @throws RaftException.Refused if this member is not the leader or the target is not eligible
     */
    public void transferLeadership(long member) throws RaftException.Refused {
        reconfiguration.transferLeadership(member);
    }

    /**
     * On the leader, the match index of a follower. Empty if it is unreachable, has not responded in this term, or is
     * receiving a snapshot because the entries it needs are compacted.
     */
    public OptionalLong lastLogIndexOf(long member) {
        return followers.lastLogIndexOf(member);
    }

    /** Whether this member is the only voter, and so a quorum by itself. */
    public boolean isSoleVoter() {
        return logStorage.isSoleVoter();
    }

    /**
     * Whether the group still needs a member. A removed member votes, and can be leader, until the configuration
     * without it is committed. It rarely learns of that commit, because the leader then stops replicating to it.
     */
    public boolean isNeeded(long member) {
        boolean singleVoter = isSoleVoter();
        if (member == config.memberId() && singleVoter) {
            return false;
        }
        // Every entry in the sole voter's log is committed.
        long committed = singleVoter ? Long.MAX_VALUE : committedIndex();
        return nodeStatus.leadership().leaderMemberId() == member
                || logStorage.isInUse(PeerIds.of(member), committed)
                || members().contains(member);
    }

    // ---- status

    public Leadership leadership() {
        return nodeStatus.leadership();
    }

    /** Like {@link #leadership}, but includes an election that a busy apply thread has not reported yet. */
    public Leadership latestLeadership() {
        Leadership reported = leadership();
        Leadership elected = node.election();
        boolean newer =
                elected.term() > reported.term() || (elected.term() == reported.term() && !reported.hasLeader());
        return newer && !nodeStatus.hasStopped() ? elected : reported;
    }

    /**
     * Visits the data and index of each committed entry after an index, except those that were applied and truncated.
     * Blocks.
     *
     * @return the commit index; empty unless this member is the leader and has committed an entry of its term
     */
    public OptionalLong readCommitted(long afterIndex, ObjLongConsumer<ByteBuffer> visitor) {
        return logStatus.readCommitted(afterIndex, visitor);
    }

    /**
     * Reads an entry that this member has applied. Raft's own entries have no data. Blocks.
     *
     * @return empty if the entry was truncated
     */
    public Optional<CommittedEntry> readEntry(long index) {
        return logStatus.readEntry(index);
    }

    /** Completes when a leader is known and, if it is this member, ready. Fails if the member stops first. */
    public CompletableFuture<Void> awaitReady() {
        return parts.ready().copy();
    }

    /** The commit index. Once the member has failed or stopped, all index getters return the last applied index. */
    public long committedIndex() {
        return logStatus.committedIndex();
    }

    public long appliedIndex() {
        return logStatus.appliedIndex();
    }

    public long lastLogIndex() {
        return logStatus.lastLogIndex();
    }

    /**
     * Whether the commit index exceeds the applied index by more than the given count. For hot paths: jraft guards its
     * indexes with a lock that it holds for appends and elections, so this checks the last log index first.
     */
    public boolean isBehind(long entries) {
        return logStatus.isBehind(entries);
    }

    /** For how long this member has known of a committed entry that it has not applied. Does not block. */
    public Duration applyLag() {
        return logStatus.applyLag();
    }

    /**
     * The part of {@link #applyLag} that fewer writes would shorten. At any load, an entry waits for the log write in flight
     * and for its own. Does not block.
     */
    public Duration applyBacklog() {
        return logStatus.applyBacklog();
    }

    /** Stops the member and waits for its threads, with a timeout. */
    @Override
    public void close() {
        NodeShutdown.stop(parts);
    }

    /** Gives the internal packages access to the package-private methods of {@link ReadBarrier}. */
    private static final class Reads implements ReadBarrierControl {

        private final ReadBarrier barrier;

        Reads(RaftConfig config, ReadIndexSource source, ScheduledExecutorService timer) {
            barrier = new ReadBarrier(
                    source,
                    timer,
                    config.readTimeout().toNanos(),
                    config.electionTimeout().toNanos());
        }

        @Override
        public ReadBarrier barrier() {
            return barrier;
        }

        @Override
        public void applied(long index) {
            barrier.applied(index);
        }

        @Override
        public void leaderChanged() {
            barrier.leaderChanged();
        }

        @Override
        public void forgetConfirmation() {
            barrier.forgetConfirmation();
        }

        @Override
        public void close() {
            barrier.close();
        }
    }
}
