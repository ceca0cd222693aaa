package io.metastore.raft;

import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import io.metastore.raft.internal.node.NodeParts;
import io.metastore.raft.internal.node.ProposalClosure;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.internal.workaround.JraftGlobals;
import io.metastore.raft.internal.workaround.JraftSignal;
import io.metastore.raft.internal.workaround.LeaderAppender;
import io.metastore.raft.internal.workaround.SnapshotReplacement;
import io.metastore.raft.log.LogScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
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

    private final NodeParts parts;
    private final AtomicLong inFlightBytes = new AtomicLong();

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
        return new RaftNode(NodeParts.start(config, machine, handler, observer, scan));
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

    private RaftNode(NodeParts parts) {
        this.parts = parts;
    }

    // ---- operations

    /**
     * Proposes an entry. The state machine or {@link Proposal#failed} reports the outcome. Rejected unless this member
     * is the leader.
     */
    public void propose(Proposal proposal) {
        ByteBuffer data = proposal.data();
        int bytes = data.remaining();
        if (bytes == 0) {
            throw new IllegalArgumentException("an entry must have content");
        }
        if (parts.nodeStatus.hasStopped()) {
            proposal.failed(new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped"));
            return;
        }
        if (!parts.nodeStatus.leadership().self()) {
            proposal.failed(
                    new RaftException.Refused(RaftException.Reason.NOT_LEADER, "this member is not the leader"));
            return;
        }
        long inFlight = inFlightBytes.addAndGet(bytes);
        if (inFlight > parts.config.maxInFlightBytes() && inFlight != bytes) {
            inFlightBytes.addAndGet(-bytes);
            proposal.failed(new RaftException.Refused(RaftException.Reason.BUSY, "too many requests"));
            return;
        }
        ProposalClosure closure = new ProposalClosure(proposal, bytes, inFlightBytes);
        try {
            parts.appender.append(new LeaderAppender.Append(data, proposal.expectedTerm(), closure, closure::fail));
        } catch (RuntimeException e) {
            closure.fail(new RaftException.OutcomeUnknown("the member is stopping", e));
        }
    }

    /** The barrier for linearizable reads. */
    public ReadBarrier reads() {
        return parts.reads;
    }

    /** Takes a snapshot of the applied state; completes when it is durable. */
    public CompletableFuture<Void> snapshotNow() {
        return parts.snapshots.request();
    }

    /**
     * Like {@link #snapshotNow}, but also replaces a snapshot that is up to date, to release its files. That needs a new
     * entry, for which this method blocks up to the read timeout. If none is applied, the up-to-date snapshot stays.
     *
     * @param proposeNoOp proposes an entry that changes nothing; on a follower it must forward the entry to the leader
     */
    public CompletableFuture<Void> replaceSnapshot(Runnable proposeNoOp) throws InterruptedException {
        SnapshotReplacement.prepare(
                this::appliedIndex, proposeNoOp, leadership().hasLeader() ? parts.config.readTimeout() : Duration.ZERO);
        return parts.snapshots.request();
    }

    /** The total size of the latest snapshot's files; 0 if there is none. */
    public long snapshotBytes() {
        return parts.snapshotFiles.newestBytes();
    }

    /** Whether this member is receiving a snapshot, whose files take space beside its state until they replace it. */
    public boolean isReceivingSnapshot() {
        return parts.snapshotFiles.isReceiving();
    }

    /**
     * Whether a follower is receiving a snapshot or the entries after it. Further snapshots would truncate those entries,
     * and the follower would have to start over.
     */
    public boolean isFollowerRecovering() {
        return parts.followers.isAnyRecovering();
    }

    /** See {@link Followers#retainsLog}. */
    boolean retainsLog() {
        return parts.followers.retainsLog();
    }

    /**
     * Frees the disk space of the entries that the latest snapshot covers, unless a reachable follower needs them.
     * Blocks.
     */
    public void truncateLog() throws IOException, InterruptedException {
        parts.logTruncator.truncate(parts.snapshotFiles.newestIndex());
    }

    // ---- membership

    /** The latest configuration in the local log; empty until a joining member receives one. */
    public RaftMembers members() {
        return parts.reconfiguration.members();
    }

    /** Whether {@code member} is a voter in the latest configuration, and that configuration is final and committed. */
    public boolean isCommittedVoter(long member) {
        ConfigurationEntry latest = parts.node.latestConfiguration();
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
        if (leadership().self() && members.learners().stream().anyMatch(id -> !parts.followers.isConnected(id))) {
            var unused = parts.snapshotRefresh.refresh(); // while the new member starts
        }
        return parts.reconfiguration.change(members);
    }

    /**
     * Starts a leadership transfer to a voter, which first receives the whole log. The transfer finishes or aborts
     * within an election timeout, or within two if the target is still acknowledging entries that were in flight.
     *
     * @throws RaftException.Refused if this member is not the leader or the target is not eligible
     */
    public void transferLeadership(long member) throws RaftException.Refused {
        parts.reconfiguration.transferLeadership(member);
    }

    /**
     * On the leader, the match index of a follower. Empty if it is unreachable, has not responded in this term, or is
     * receiving a snapshot because the entries it needs are compacted.
     */
    public OptionalLong lastLogIndexOf(long member) {
        return parts.followers.lastLogIndexOf(member);
    }

    /** Whether this member is the only voter, and so a quorum by itself. */
    public boolean isSoleVoter() {
        return parts.logStorage.isSoleVoter();
    }

    /**
     * Whether the group still needs a member. A removed member votes, and can be leader, until the configuration
     * without it is committed. It rarely learns of that commit, because the leader then stops replicating to it.
     */
    public boolean isNeeded(long member) {
        boolean singleVoter = isSoleVoter();
        if (member == parts.config.memberId() && singleVoter) {
            return false;
        }
        // Every entry in the sole voter's log is committed.
        long committed = singleVoter ? Long.MAX_VALUE : committedIndex();
        return parts.nodeStatus.leadership().leaderMemberId() == member
                || parts.logStorage.isInUse(PeerIds.of(member), committed)
                || members().contains(member);
    }

    // ---- status

    public Leadership leadership() {
        return parts.nodeStatus.leadership();
    }

    /** Like {@link #leadership}, but includes an election that a busy apply thread has not reported yet. */
    public Leadership latestLeadership() {
        Leadership reported = leadership();
        Leadership elected = parts.node.election();
        boolean newer =
                elected.term() > reported.term() || (elected.term() == reported.term() && !reported.hasLeader());
        return newer && !parts.nodeStatus.hasStopped() ? elected : reported;
    }

    /**
     * Visits the data and index of each committed entry after an index, except those that were applied and truncated.
     * Blocks.
     *
     * @return the commit index; empty unless this member is the leader and has committed an entry of its term
     */
    public OptionalLong readCommitted(long afterIndex, ObjLongConsumer<ByteBuffer> visitor) {
        OptionalLong committed = parts.node.leaderCommitIndex();
        for (long index = afterIndex + 1; index <= committed.orElse(0); index++) {
            ByteBuffer data = parts.node.dataAt(index);
            if (data != null) {
                visitor.accept(data, index);
            }
        }
        return committed;
    }

    /**
     * Reads an entry that this member has applied. Raft's own entries have no data. Blocks.
     *
     * @return empty if the entry was truncated
     */
    public Optional<CommittedEntry> readEntry(long index) {
        return Optional.ofNullable(parts.node.entryAt(index))
                .map(entry -> new CommittedEntry(
                        index,
                        entry.getId().getTerm(),
                        entry.getData() == null
                                ? ByteBuffer.allocate(0)
                                : entry.getData().duplicate(),
                        null));
    }

    /** Completes when a leader is known and, if it is this member, ready. Fails if the member stops first. */
    public CompletableFuture<Void> awaitReady() {
        return parts.ready.copy();
    }

    /** The commit index. Once the member has failed or stopped, all index getters return the last applied index. */
    public long committedIndex() {
        return whileActive(parts.node::commitIndex);
    }

    public long appliedIndex() {
        return whileActive(() -> parts.node.getLastAppliedLogIndex());
    }

    public long lastLogIndex() {
        return whileActive(() -> parts.node.getLastLogIndex());
    }

    /**
     * Whether the commit index exceeds the applied index by more than the given count. For hot paths: jraft guards its
     * indexes with a lock that it holds for appends and elections, so this checks the last log index first.
     */
    public boolean isBehind(long entries) {
        return parts.segments.durableIndex() - parts.nodeStatus.applied() > entries && committedIndex() - appliedIndex() > entries;
    }

    /** For how long this member has known of a committed entry that it has not applied. Does not block. */
    public Duration applyLag() {
        long now = System.nanoTime();
        parts.lag.committed(parts.node.lastQuorumIndex(), now); // no peer tells the leader
        return Duration.ofNanos(parts.lag.nanos(now));
    }

    /**
     * The part of {@link #applyLag} that fewer writes would shorten. At any load, an entry waits for the log write in flight
     * and for its own. Does not block.
     */
    public Duration applyBacklog() {
        long writeNanos = Math.max(parts.segments.writingNanos(), parts.segments.lastWriteNanos());
        return Duration.ofNanos(Math.max(0, applyLag().toNanos() - 2 * writeNanos));
    }

    private long whileActive(LongSupplier index) {
        try {
            return index.getAsLong();
        } catch (IllegalStateException notActive) {
            return parts.nodeStatus.applied();
        }
    }

    /** Stops the member and waits for its threads, with a timeout. */
    @Override
    public void close() {
        parts.close();
    }
}
