package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.entity.EnumOutter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.RaftError;
import io.metastore.raft.DirectoryLock;
import io.metastore.raft.FatalHandler;
import io.metastore.raft.Leadership;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftException;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.RaftStartException;
import io.metastore.raft.ReadBarrier;
import io.metastore.raft.ReplicatedStateMachine;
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
import io.metastore.raft.internal.storage.VoteStorage;
import io.metastore.raft.internal.workaround.CommitIndexBroadcaster;
import io.metastore.raft.internal.workaround.ElectionTiming;
import io.metastore.raft.internal.workaround.FastFailover;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;
import io.metastore.raft.internal.workaround.LeaderAppender;
import io.metastore.raft.internal.workaround.LogTruncator;
import io.metastore.raft.internal.workaround.MissingReplicatorWatchdog;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.internal.workaround.SnapshotRefresh;
import io.metastore.raft.internal.workaround.StalledReplicatorWatchdog;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.LogScan;
import io.metastore.raft.log.SegmentedLog;
import io.metastore.raft.shared.internal.EntryTooLarge;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens a member's files, connects the parts of its Raft node, and stops them again. {@code RaftNode} uses the public ones. */
public final class NodeParts {
    private static final Logger log = LoggerFactory.getLogger(NodeParts.class);

    private static final long CLOSE_SECONDS = 30;
    private static final int FIRST_SEGMENT_BYTES = 8 << 20;
    /** Election timeouts for which a leader tolerates a stalled log write. */
    private static final int DISK_STALL_TIMEOUTS = 4;

    public final RaftConfig config;
    public final SegmentedLog segments;
    public final JraftLogStorage logStorage;
    public final NodeStatus nodeStatus;
    public final PatchedNode node;
    public final Reconfiguration reconfiguration;
    public final ReadBarrier reads;
    public final SnapshotTrigger snapshots;
    public final SnapshotRefresh snapshotRefresh;
    public final SnapshotFiles snapshotFiles;
    public final LogTruncator logTruncator;
    public final Followers followers;
    public final ApplyLag lag;
    public final LeaderAppender appender;
    public final CompletableFuture<Void> ready = new CompletableFuture<>();

    private final ReplicatedStateMachine machine;
    private final RaftObserver observer;
    private final FatalErrors fatal;
    private final PeerId self;
    private final PeerProgress progress = new PeerProgress();
    private final DirectoryLock directoryLock;
    private final AppliedMark appliedMark;
    private final ElectionLog electionLog;
    private final LeaderCheck leaderCheck;
    private final LongSupplier currentTerm;
    private final RaftThreads threads;
    private final PeerRequests peerRequests;
    private final AutoCloseable listening;
    private final ElectionTiming elections;
    private final FastFailover failover;
    private final SnapshotTaker snapshotTaker;
    private final CommitIndexBroadcaster commitBroadcaster;

    /** See {@code RaftNode#start}. */
    public static NodeParts start(RaftConfig config, ReplicatedStateMachine machine, FatalHandler handler, RaftObserver observer, @Nullable LogScan scan) throws RaftStartException {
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
            NodeParts started = new NodeParts(config, machine, handler, lock, segments, checks, observer);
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

    private NodeParts(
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
                new MemberNodeOptions.Rpc(config.memberId(), config.transport(), progress, meter, snapshotBackoff, snapshotRefresh, commitBroadcaster, node::isAnyReplicatorBusy, leaderCheck::encode));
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

    /** See {@code RaftNode#close}. */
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

    private static void release(@Nullable SegmentedLog segments, @Nullable DirectoryLock lock) {
        closeQuietly("log", segments);
        closeQuietly("lock", lock);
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
