package io.metastore.raft;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.entity.EnumOutter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import io.metastore.raft.internal.node.ApplyLoop;
import io.metastore.raft.internal.node.DiskStallWatchdog;
import io.metastore.raft.internal.node.JraftServices;
import io.metastore.raft.internal.node.JraftSettings;
import io.metastore.raft.internal.node.ProposalClosure;
import io.metastore.raft.internal.node.QuorumRounds;
import io.metastore.raft.internal.node.Reconfiguration;
import io.metastore.raft.internal.node.StartChecks;
import io.metastore.raft.internal.rpc.MemberNodeOptions;
import io.metastore.raft.internal.rpc.PeerCallMeter;
import io.metastore.raft.internal.rpc.PeerRequests;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.runtime.RaftThreads;
import io.metastore.raft.internal.snapshot.SnapshotCheck;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotRateLimiter;
import io.metastore.raft.internal.snapshot.SnapshotTaker;
import io.metastore.raft.internal.snapshot.SnapshotTrigger;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.JraftLogStorage;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.internal.storage.VoteStorage;
import io.metastore.raft.internal.workaround.CommitIndexBroadcaster;
import io.metastore.raft.internal.workaround.FollowerReadIndexPolicy;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;
import io.metastore.raft.internal.workaround.JraftSignal;
import io.metastore.raft.internal.workaround.JraftThreads;
import io.metastore.raft.internal.workaround.MissingReplicatorWatchdog;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.internal.workaround.StalledReplicatorWatchdog;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member's part in the agreement: propose, read, snapshot, stop. All methods may be called from any thread; none
 * but {@link #start} and {@link #close} blocks.
 */
public final class RaftNode implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RaftNode.class);

    static {
        JraftSettings.beforeFirstUse();
        JraftThreads.letIdleOnesEnd();
        JraftSignal.leaveAlone();
    }

    private static final long CLOSE_SECONDS = 10;
    private static final int FIRST_SEGMENT_BYTES = 8 << 20;
    /** For so many election timeouts a leader may wait for its disk. */
    private static final int DISK_PATIENCE = 4;

    private final RaftConfig config;
    private final ReplicatedStateMachine machine;
    private final RaftObserver observer;
    private final FatalErrors fatal;
    private final PeerId self;
    private final PeerProgress progress = new PeerProgress();
    private final DirectoryLock directoryLock;
    private final SegmentedLog segments;
    private final JraftLogStorage logStorage;
    private final RaftThreads threads;
    private final NodeStatus standing;
    private final PeerRequests peerRequests;
    private final AutoCloseable listening;
    private final PatchedNode node;
    private final Reconfiguration reconfiguration;
    private final ReadBarrier reads;
    private final SnapshotTaker snapshotTaker;
    private final SnapshotTrigger snapshots;
    private final CommitIndexBroadcaster notice;
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();

    /**
     * Starts a member.
     *
     * @throws RaftStartException if its files are damaged or do not belong together
     */
    public static RaftNode start(RaftConfig config, ReplicatedStateMachine machine, FatalHandler handler)
            throws RaftStartException {
        return start(config, machine, handler, RaftObserver.NONE);
    }

    /**
     * As above.
     *
     * @param observer told what is done and how long it takes
     */
    public static RaftNode start(
            RaftConfig config, ReplicatedStateMachine machine, FatalHandler handler, RaftObserver observer)
            throws RaftStartException {
        DirectoryLock lock = null;
        SegmentedLog segments = null;
        try {
            Directories.create(config.dir());
            lock = DirectoryLock.acquire(config.dir());
            StartChecks checks = StartChecks.read(config.dir(), machine);
            LogOptions options = new LogOptions(
                    config.segmentBytes(),
                    Math.min(config.segmentBytes(), FIRST_SEGMENT_BYTES),
                    config.fsync(),
                    observer,
                    Directories.highWaterMark(config.dir()));
            segments = SegmentedLog.open(Directories.log(config.dir()), options, checks.hasHistory());
            checks.run(segments);
            RaftNode started = new RaftNode(config, machine, handler, lock, segments, checks.snapshotIndex(), observer);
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
     * Whether a member has ever heard of a leader or voted, going by its files. One that has not has an empty log.
     *
     * @param dir as in its {@link RaftConfig}
     */
    public static boolean hasTakenPart(Path dir) {
        return Vote.exists(Directories.meta(dir));
    }

    private RaftNode(
            RaftConfig config,
            ReplicatedStateMachine machine,
            FatalHandler handler,
            DirectoryLock directoryLock,
            SegmentedLog segments,
            long snapshotIndex,
            RaftObserver observer)
            throws IOException {
        this.config = config;
        this.observer = observer;
        this.machine = machine;
        this.directoryLock = directoryLock;
        this.segments = segments;
        fatal = new FatalErrors(handler, this::failed);
        self = PeerIds.of(config.memberId());
        logStorage = new JraftLogStorage(segments, self, fatal);
        standing = new NodeStatus(fatal, logStorage::isSoleVoter);
        threads = new RaftThreads(config.memberId(), fatal);
        node = new PatchedNode(config.group(), self);
        reconfiguration = new Reconfiguration(node, standing, config.memberId());
        QuorumRounds rounds = new QuorumRounds(node, config.group(), standing, progress, threads.timer());
        reads = new ReadBarrier(
                rounds,
                threads.timer(),
                config.readTimeout().toNanos(),
                config.electionTimeout().toNanos());
        notice = new CommitIndexBroadcaster(rounds, threads.timer());
        progress.tell(notice::taken);
        SnapshotRateLimiter pace = new SnapshotRateLimiter(config.snapshotBytesPerSecond(), System::nanoTime);
        snapshotTaker = new SnapshotTaker(node, machine, standing, fatal);
        snapshots = new SnapshotTrigger(
                threads.snapshot(),
                snapshotTaker::take,
                config.snapshotEveryEntries(),
                config.snapshotEveryBytes(),
                pace::isSending,
                Math.max(0, machine.appliedIndex() - snapshotIndex),
                segments.bytesAfter(snapshotIndex) - segments.bytesAfter(machine.appliedIndex()));
        peerRequests = new PeerRequests(
                node,
                new FollowerReadIndexPolicy(node, progress)::decide,
                threads.names(),
                pace,
                threads.timer(),
                observer);
        listening = config.transport().listen(config.memberId(), peerRequests);
    }

    private void init() throws RaftStartException {
        SnapshotFiles files = new SnapshotFiles(
                Directories.snapshot(config.dir()), config.fsync(), machine, threads.snapshot(), fatal, observer);
        ApplyLoop applyLoop = new ApplyLoop(machine, files, segments, config.memberId(), fatal, new Applied());
        PeerCallMeter meter =
                new PeerCallMeter(observer, config.heartbeatInterval().toNanos(), System::nanoTime);
        VoteStorage vote = new VoteStorage(Directories.meta(config.dir()), config.fsync(), fatal);
        Runnable takeSnapshot = () -> {
            var unused = snapshots.request();
        };
        SnapshotCheck check = new SnapshotCheck(
                Directories.snapshot(config.dir()), snapshotTaker.remedy(takeSnapshot, reconfiguration::handOver));
        InstallSnapshotBackoff answers =
                new InstallSnapshotBackoff(threads.timer(), () -> threads.onSnapshotThread(check));
        MemberNodeOptions options = JraftSettings.nodeOptions(
                config, new JraftServices(logStorage, vote, files), applyLoop, progress, meter, answers);
        options.setAppendEntriesExecutors(threads.senders());
        boolean initialized;
        try {
            NodeManager.getInstance().addAddress(self.getEndpoint());
            initialized = node.init(options);
            if (initialized) {
                everyElectionTimeout(new StalledReplicatorWatchdog(node, threads::onSnapshotThread));
            }
        } catch (RuntimeException e) {
            fatal.report("raft cannot start", e);
            initialized = false;
        }
        if (!initialized || fatal.hasFailed()) {
            Throwable cause = fatal.cause();
            close();
            String why = cause == null ? "the reason is in the log" : String.valueOf(cause.getMessage());
            RaftStartException failure =
                    new RaftStartException("raft cannot start in %s: %s".formatted(config.dir(), why));
            if (cause != null) {
                failure.initCause(cause);
            }
            throw failure;
        }
        long diskPatience = DISK_PATIENCE * config.electionTimeout().toNanos();
        everyElectionTimeout(new DiskStallWatchdog(
                node, standing, segments, diskPatience, reconfiguration::handOver, threads::onOwnThread));
        everyElectionTimeout(
                new MissingReplicatorWatchdog(node, progress, reconfiguration::handOver, threads::onSnapshotThread));
        fatal.started();
    }

    private void everyElectionTimeout(Runnable look) {
        long timeout = config.electionTimeout().toNanos();
        var unused = threads.timer().scheduleWithFixedDelay(look, timeout, timeout, TimeUnit.NANOSECONDS);
    }

    private static void release(@Nullable SegmentedLog segments, @Nullable DirectoryLock lock) {
        closeQuietly("log", segments);
        closeQuietly("lock", lock);
    }

    // ---- what it does

    /**
     * Puts an entry on its way. Its end is told by the state machine or by {@link Proposal#failed}. Only the leader can;
     * elsewhere it is refused.
     */
    public void propose(Proposal proposal) {
        ByteBuffer data = proposal.data();
        int bytes = data.remaining();
        if (bytes == 0) {
            throw new IllegalArgumentException("an entry must have content");
        }
        if (standing.hasStopped()) {
            proposal.failed(new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped"));
            return;
        }
        if (!standing.leadership().self()) {
            proposal.failed(new RaftException.Refused(RaftException.Reason.NOT_LEADER, "this member does not lead"));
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
            node.apply(new Task(data, closure, proposal.expectedTerm()));
        } catch (RuntimeException e) {
            closure.fail(new RaftException.OutcomeUnknown("the member is stopping", e));
        }
    }

    /** Where linearizable reads wait. */
    public ReadBarrier reads() {
        return reads;
    }

    /** Takes a snapshot of all that is applied by now; done when it is durable. */
    public CompletableFuture<Void> snapshotNow() {
        return snapshots.request();
    }

    // ---- who takes part

    /** The newest configuration in this member's log; empty in one that joins and has not been told. */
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
     * Changes who takes part; on the leader, one change at a time. A new voter is first brought up to date. Fails if it is
     * refused, comes to nothing, or nobody knows. Of two members the leader does not leave: the other is to lead, and to be
     * asked then. One voter at most may come or go: reads count on that.
     */
    public CompletableFuture<Void> changeMembers(RaftMembers members) {
        return reconfiguration.change(members);
    }

    /**
     * Begins to hand the lead over to another voter, once it has all of the log; done or not, it is over within an election
     * timeout.
     *
     * @throws RaftException.Refused if this member does not lead, or that one cannot
     */
    public void transferLeadership(long member) throws RaftException.Refused {
        reconfiguration.transferLeadership(member);
    }

    /**
     * On the leader: the last entry that a member is known to have; empty if it cannot be reached, has not answered in this term,
     * or is sent a snapshot, for the log has not all that it lacks.
     */
    public OptionalLong lastLogIndexOf(long member) {
        return node.getRpcService().isConnected(PeerIds.of(member).getEndpoint())
                ? progress.lastLogIndex(member, standing.leadership().term())
                : OptionalLong.empty();
    }

    /** Whether nobody else has a say, so that nobody need be asked. */
    public boolean isSoleVoter() {
        return logStorage.isSoleVoter();
    }

    /**
     * Whether the others cannot do without a member yet. One that leaves has a say, and may lead, until they have agreed on
     * the configuration without it. Mostly it does not learn of that itself, as the leader then calls it no more.
     */
    public boolean isNeeded(long member) {
        boolean alone = isSoleVoter();
        if (member == config.memberId() && alone) {
            return false;
        }
        // What the log of the only voter holds is agreed on.
        long agreed = alone ? Long.MAX_VALUE : committedIndex();
        return standing.leadership().leaderMemberId() == member
                || logStorage.isInUse(PeerIds.of(member), agreed)
                || members().contains(member);
    }

    // ---- what it knows

    public Leadership leadership() {
        return standing.leadership();
    }

    /** Done when a leader is known and, if that is this member, it is ready; fails if the member stops before. */
    public CompletableFuture<Void> awaitReady() {
        return ready.copy();
    }

    /** Once the member has failed or stopped, what it had applied by then; as those below. */
    public long committedIndex() {
        return whileActive(node::commitIndex);
    }

    public long appliedIndex() {
        return whileActive(node::getLastAppliedLogIndex);
    }

    public long lastLogIndex() {
        return whileActive(node::getLastLogIndex);
    }

    /**
     * Whether more than so many entries are agreed on that are not applied. For those who ask all the time: raft holds the
     * lock under which it tells its indexes for each entry that it appends, and through elections. So it is left alone as
     * long as the log itself has no more than that.
     */
    public boolean isBehind(long entries) {
        return segments.durableIndex() - standing.applied() > entries && committedIndex() - appliedIndex() > entries;
    }

    private long whileActive(LongSupplier index) {
        try {
            return index.getAsLong();
        } catch (IllegalStateException notActive) {
            return standing.applied();
        }
    }

    // ---- what happens to it

    /** On the apply thread. */
    private final class Applied implements ApplyLoop.Listener {

        @Override
        public void committed(long index, boolean awaited) {
            if (standing.leadership().self() && !logStorage.isSoleVoter()) {
                notice.committed(index, awaited);
            }
        }

        @Override
        public void applied(long index, int entries, long bytes) {
            standing.applied(index);
            reads.applied(index);
            snapshots.applied(entries, bytes);
        }

        @Override
        public void leadershipChanged(Leadership now) {
            standing.learn(now);
            machine.leadershipChanged(now);
            if (now.hasLeader()) {
                ready.complete(null);
            }
            if (now.ready()) {
                // Tells all members of the new leader's first entry: configurations are applied without a word.
                node.apply(new Task(ByteBuffer.allocate(0), null, now.term()));
            }
        }
    }

    private void failed() {
        standing.stepDown();
        reads.close();
        ready.completeExceptionally(new RaftException.Refused(RaftException.Reason.STOPPED, "the member has failed"));
        // Not here: jraft may hold locks. It steps down and takes part in nothing any more.
        var error = new com.alipay.sofa.jraft.error.RaftException(
                EnumOutter.ErrorType.ERROR_TYPE_STATE_MACHINE, RaftError.ESTATEMACHINE, "the member has failed");
        threads.onOwnThread(() -> node.onError(error));
    }

    /** Stops the member; waits for its threads, but not for ever. */
    @Override
    public void close() {
        if (!standing.beginClosing()) {
            return;
        }
        fatal.closing();
        reads.close();
        standing.stepDown();
        ready.completeExceptionally(new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped"));
        shutdownNode();
        closeQuietly("transport", listening);
        peerRequests.close();
        threads.close();
        if (closeQuietly("log", segments)) {
            closeQuietly("lock", directoryLock);
        } // else nobody may open the files: something may still be written to them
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

    /** Whether it is closed. */
    private static boolean closeQuietly(String what, @Nullable AutoCloseable closeable) {
        if (closeable == null) {
            return true;
        }
        try {
            closeable.close();
            return true;
        } catch (Exception e) {
            log.warn("cannot close {}", what, e);
            return false;
        }
    }
}
