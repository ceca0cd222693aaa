package io.metastore.raft;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.entity.EnumOutter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.metastore.raft.internal.node.ApplyLoop;
import io.metastore.raft.internal.node.DiskStallWatchdog;
import io.metastore.raft.internal.node.Followers;
import io.metastore.raft.internal.node.JraftServices;
import io.metastore.raft.internal.node.JraftSettings;
import io.metastore.raft.internal.node.LogStatus;
import io.metastore.raft.internal.node.ProposalClosure;
import io.metastore.raft.internal.node.QuorumRounds;
import io.metastore.raft.internal.node.Reconfiguration;
import io.metastore.raft.internal.node.StartChecks;
import io.metastore.raft.internal.rpc.LeaderCheck;
import io.metastore.raft.internal.rpc.MemberNodeOptions;
import io.metastore.raft.internal.rpc.PeerCallMeter;
import io.metastore.raft.internal.rpc.PeerRequests;
import io.metastore.raft.internal.runtime.ApplyLag;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.runtime.RaftThreads;
import io.metastore.raft.internal.snapshot.ReplayPrefetcher;
import io.metastore.raft.internal.snapshot.SnapshotCheck;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotRateLimiter;
import io.metastore.raft.internal.snapshot.SnapshotTaker;
import io.metastore.raft.internal.snapshot.SnapshotTrigger;
import io.metastore.raft.internal.storage.AppliedMark;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.ElectionLog;
import io.metastore.raft.internal.storage.JraftLogStorage;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.internal.storage.VoteStorage;
import io.metastore.raft.internal.workaround.CommitIndexBroadcaster;
import io.metastore.raft.internal.workaround.ElectionTiming;
import io.metastore.raft.internal.workaround.FastFailover;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;
import io.metastore.raft.internal.workaround.JraftGlobals;
import io.metastore.raft.internal.workaround.JraftSignal;
import io.metastore.raft.internal.workaround.LeaderAppender;
import io.metastore.raft.internal.workaround.LogTruncator;
import io.metastore.raft.internal.workaround.MissingReplicatorWatchdog;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.internal.workaround.SnapshotRefresh;
import io.metastore.raft.internal.workaround.SnapshotReplacement;
import io.metastore.raft.internal.workaround.StalledReplicatorWatchdog;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.LogScan;
import io.metastore.raft.log.SegmentedLog;
import io.metastore.raft.shared.internal.EntryTooLarge;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a Raft group: proposals, linearizable reads, snapshots and configuration changes. All methods may be
 * called from any thread; only {@link #start}, {@link #truncateLog}, {@link #readCommitted} and {@link #close} block.
 */
public final class RaftNode implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

    static {
        JraftGlobals.initialize();
        JraftSignal.leaveAlone();
    }

    private static final long CLOSE_SECONDS = 30;
    private static final int FIRST_SEGMENT_BYTES = 8 << 20;
    /** Election timeouts for which a leader tolerates a stalled log write. */
    private static final int DISK_STALL_TIMEOUTS = 4;

    private final RaftConfig config;
    private final ReplicatedStateMachine machine;
    private final RaftObserver observer;
    private final FatalErrors fatal;
    private final PeerId self;
    private final PeerProgress progress = new PeerProgress();
    private final DirectoryLock directoryLock;
    private final SegmentedLog segments;
    private final AppliedMark appliedMark;
    private final ElectionLog electionLog;
    private final LeaderCheck leaderCheck;
    private final LongSupplier currentTerm;
    private final JraftLogStorage logStorage;
    private final RaftThreads threads;
    private final NodeStatus nodeStatus;
    private final PeerRequests peerRequests;
    private final AutoCloseable listening;
    private final PatchedNode node;
    private final ElectionTiming elections;
    private final FastFailover failover;
    private final Reconfiguration reconfiguration;
    private final ReadBarrier reads;
    private final SnapshotTaker snapshotTaker;
    private final SnapshotTrigger snapshots;
    private final SnapshotRefresh snapshotRefresh;
    private final SnapshotFiles snapshotFiles;
    private final LogTruncator logTruncator;
    private final Followers followers;
    private final LogStatus logStatus;
    private final ApplyLag lag;
    private final CommitIndexBroadcaster commitBroadcaster;
    private final LeaderAppender appender;
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();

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
        DirectoryLock lock = null;
        SegmentedLog segments = null;
        try {
            Directories.create(config.dir());
            lock = DirectoryLock.acquire(config.dir());
            if (NodeManager.getInstance().get(config.group(), PeerIds.of(config.memberId())) != null) {
                throw new RaftStartException("member " + Long.toHexString(config.memberId()) + " of " + config.group()
                        + " already runs in this JVM; start a copy of its data directory in another JVM");
            }
            StartChecks checks = StartChecks.read(config.dir(), machine);
            LogOptions options = new LogOptions(
                    config.segmentBytes(),
                    Math.min(config.segmentBytes(), FIRST_SEGMENT_BYTES),
                    config.fsync(),
                    observer,
                    Directories.highWaterMark(config.dir()));
            segments = SegmentedLog.open(Directories.log(config.dir()), options, checks.hasHistory(), scan);
            checks.run(segments);
            int largest = segments.largestEntryAfter(Math.max(machine.appliedIndex(), checks.snapshotIndex()));
            if (!machine.canReplay(largest)) {
                throw new EntryTooLarge(largest);
            }
            RaftNode started = new RaftNode(config, machine, handler, lock, segments, checks, observer);
            started.init();
            return started;
        } catch (IOException e) {
            release(segments, lock);
            throw new RaftStartException(String.valueOf(e.getMessage()), e);
        } catch (RaftStartException | RuntimeException e) {
            release(segments, lock);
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

    private RaftNode(
            RaftConfig config,
            ReplicatedStateMachine machine,
            FatalHandler handler,
            DirectoryLock directoryLock,
            SegmentedLog segments,
            StartChecks checks,
            RaftObserver observer)
            throws IOException {
        this.config = config;
        this.observer = observer;
        this.machine = machine;
        this.directoryLock = directoryLock;
        this.segments = segments;
        fatal = new FatalErrors(handler, this::failed);
        self = PeerIds.of(config.memberId());
        threads = new RaftThreads(config.memberId(), fatal);
        appliedMark = new AppliedMark(Directories.appliedMark(config.dir()), segments, threads::soonOnSnapshotThread);
        logStorage = new JraftLogStorage(segments, self, appliedMark::last, fatal);
        nodeStatus = new NodeStatus(fatal, logStorage::isSoleVoter);
        node = new PatchedNode(config.group(), self);
        long storedTerm = checks.term(); // requests can arrive before jraft has read it
        currentTerm = () -> Math.max(storedTerm, node.currentTerm());
        appliedMark.applied(machine.appliedIndex(), machine.appliedTerm(), storedTerm);
        electionLog =
                new ElectionLog(Directories.elections(config.dir()), threads::soonOnSnapshotThread, node::lastEntry);
        leaderCheck = new LeaderCheck(appliedMark::last, electionLog, currentTerm, fatal);
        elections = new ElectionTiming(node);
        reconfiguration = new Reconfiguration(node, nodeStatus, config.memberId());
        QuorumRounds rounds = new QuorumRounds(
                node,
                config.group(),
                nodeStatus,
                threads.node(),
                config.transport().eventLoop().orElse(threads.timer()));
        reads = new ReadBarrier(
                rounds,
                threads.timer(),
                config.readTimeout().toNanos(),
                config.electionTimeout().toNanos());
        commitBroadcaster = CommitIndexBroadcaster.of(node);
        appender = new LeaderAppender(node, threads.node(), commitBroadcaster::broadcast);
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
        logTruncator = new LogTruncator(node, segments, config.segmentBytes() / 2, followers::isReplicated);
        lag = new ApplyLag(machine.appliedIndex(), System.nanoTime());
        logStatus = new LogStatus(node, nodeStatus, segments, lag);
        snapshotTaker = new SnapshotTaker(node, machine, nodeStatus, fatal);
        long snapshotIndex = checks.snapshotIndex();
        snapshots = new SnapshotTrigger(
                threads.snapshot(),
                snapshotTaker::take,
                config.snapshotEveryEntries(),
                config.snapshotEveryBytes(),
                followers::isAnyRecovering,
                followers::retainsLog,
                Math.max(0, machine.appliedIndex() - snapshotIndex),
                segments.bytesAfter(snapshotIndex) - segments.bytesAfter(machine.appliedIndex()));
        snapshotRefresh = new SnapshotRefresh(followers::isSnapshotOutdated, snapshots::request, System::nanoTime);
        failover = new FastFailover(node, threads.node(), config.heartbeatInterval());
        peerRequests = new PeerRequests(
                node,
                leaderCheck,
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

    private void init() throws RaftStartException {
        var prefetcher = new ReplayPrefetcher(
                segments,
                machine::prefetch,
                machine::needsPrefetch,
                threads.names().factory("raft-prefetch"),
                System::nanoTime);
        ApplyLoop applyLoop =
                new ApplyLoop(machine, snapshotFiles, segments, prefetcher, config.memberId(), fatal, new Applied());
        PeerCallMeter meter =
                new PeerCallMeter(observer, config.heartbeatInterval().toNanos(), System::nanoTime);
        VoteStorage vote =
                new VoteStorage(Directories.meta(config.dir()), config.fsync(), fatal, elections::aroundWrite);
        Runnable takeSnapshot = () -> {
            var unused = snapshots.request();
        };
        SnapshotCheck check = new SnapshotCheck(
                Directories.snapshot(config.dir()), snapshotTaker.remedy(takeSnapshot, reconfiguration::handOver));
        InstallSnapshotBackoff snapshotBackoff =
                new InstallSnapshotBackoff(threads.timer(), () -> threads.onSnapshotThread(check));
        MemberNodeOptions options = JraftSettings.nodeOptions(
                config,
                new JraftServices(logStorage, vote, snapshotFiles),
                applyLoop,
                new MemberNodeOptions.Rpc(
                        config.memberId(),
                        config.transport(),
                        progress,
                        meter,
                        snapshotBackoff,
                        snapshotRefresh,
                        commitBroadcaster,
                        node::isAnyReplicatorBusy,
                        leaderCheck::encode));
        options.setAppendEntriesExecutors(threads.senders());
        boolean initialized;
        try {
            NodeManager.getInstance().addAddress(self.getEndpoint());
            initialized = node.init(options);
            if (initialized) {
                node.onApplied(reads::applied);
                node.onApplied(index -> {
                    lag.applied(index);
                    lag.committed(node.lastQuorumIndex(), System.nanoTime());
                });
                config.transport().eventLoop().ifPresent(node::scheduleHeartbeatsOn);
                everyElectionTimeout(new StalledReplicatorWatchdog(node, threads::onSnapshotThread));
            }
        } catch (RuntimeException e) {
            fatal.report("raft cannot start", e);
            initialized = false;
        }
        if (!initialized || fatal.hasFailed()) {
            Throwable cause = fatal.cause();
            close();
            String failureReason = cause == null ? "the reason is in the log" : String.valueOf(cause.getMessage());
            RaftStartException failure =
                    new RaftStartException("raft cannot start in %s: %s".formatted(config.dir(), failureReason));
            if (cause != null) {
                failure.initCause(cause);
            }
            throw failure;
        }
        long diskTimeoutNanos = DISK_STALL_TIMEOUTS * config.electionTimeout().toNanos();
        everyElectionTimeout(new DiskStallWatchdog(
                node, nodeStatus, segments, diskTimeoutNanos, reconfiguration::handOver, threads::onOwnThread));
        everyElectionTimeout(
                new MissingReplicatorWatchdog(node, progress, reconfiguration::handOver, threads::onSnapshotThread));
        everyElectionTimeout(() -> followers.checkRetention(threads::onSnapshotThread));
        var unused = threads.node()
                .scheduleWithFixedDelay(
                        elections::repeatVoteRequests,
                        config.electionTimeout().toNanos(),
                        config.electionTimeout().toNanos(),
                        TimeUnit.NANOSECONDS);
        failover.start();
        fatal.started();
    }

    private void everyElectionTimeout(Runnable check) {
        long timeout = config.electionTimeout().toNanos();
        var unused = threads.timer().scheduleWithFixedDelay(check, timeout, timeout, TimeUnit.NANOSECONDS);
    }

    private static void release(@Nullable SegmentedLog segments, @Nullable DirectoryLock lock) {
        closeQuietly("log", segments);
        closeQuietly("lock", lock);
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
        if (nodeStatus.hasStopped()) {
            proposal.failed(new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped"));
            return;
        }
        if (!nodeStatus.leadership().self()) {
            proposal.failed(
                    new RaftException.Refused(RaftException.Reason.NOT_LEADER, "this member is not the leader"));
            return;
        }
        long inFlight = inFlightBytes.addAndGet(bytes);
        if (inFlight > config.maxInFlightBytes() && inFlight != bytes) {
            inFlightBytes.addAndGet(-bytes);
            proposal.failed(new RaftException.Refused(RaftException.Reason.BUSY, "too many requests"));
            return;
        }
        ProposalClosure closure = new ProposalClosure(proposal, bytes, inFlightBytes);
        try {
            appender.append(new LeaderAppender.Append(data, proposal.expectedTerm(), closure, closure::fail));
        } catch (RuntimeException e) {
            closure.fail(new RaftException.OutcomeUnknown("the member is stopping", e));
        }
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
            var unused = snapshotRefresh.refresh(); // while the new member starts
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
        return ready.copy();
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

    // ---- events

    /** On the apply thread. */
    private final class Applied implements ApplyLoop.Listener {

        @Override
        public void applied(long index, int entries, long bytes) {
            appliedMark.applied(machine.appliedIndex(), machine.appliedTerm(), currentTerm.getAsLong());
            nodeStatus.applied(index);
            lag.applied(index);
            reads.applied(index);
            snapshots.applied(entries, bytes);
        }

        @Override
        public void leadershipChanged(Leadership now) {
            nodeStatus.learn(now);
            machine.leadershipChanged(now);
            if (now.hasLeader()) {
                elections.leaderKnown();
                reads.leaderChanged();
                ready.complete(null);
            }
            if (now.ready()) {
                // Records the new term in the state machine, which does not see configuration entries.
                appender.append(
                        new LeaderAppender.Append(ByteBuffer.allocate(0), now.term(), status -> {}, rejection -> {}));
            }
        }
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

    /** Stops the member and waits for its threads, with a timeout. */
    @Override
    public void close() {
        if (!nodeStatus.beginClosing()) {
            return;
        }
        fatal.closing();
        reads.close();
        nodeStatus.stepDown();
        ready.completeExceptionally(new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped"));
        shutdownNode();
        closeQuietly("transport", listening);
        peerRequests.close();
        threads.close();
        appliedMark.flush();
        electionLog.flush();
        if (closeQuietly("log", segments)) {
            closeQuietly("lock", directoryLock);
        } // otherwise keep the files locked: a write may still be in flight
    }

    private void shutdownNode() {
        CountDownLatch down = new CountDownLatch(1);
        node.shutdown(status -> down.countDown());
        try {
            if (!down.await(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                log.error("raft did not stop in {} s", CLOSE_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        NodeManager.getInstance().removeAddress(self.getEndpoint());
    }

    /** Returns whether the resource is now closed. */
    private static boolean closeQuietly(String resourceName, @Nullable AutoCloseable closeable) {
        if (closeable == null) {
            return true;
        }
        try {
            closeable.close();
            return true;
        } catch (Exception e) {
            log.warn("cannot close {}", resourceName, e);
            return false;
        }
    }
}
