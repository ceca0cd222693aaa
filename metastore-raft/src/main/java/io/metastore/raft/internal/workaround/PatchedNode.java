package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.ReplicatorOptions;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.util.ThreadId;
import com.google.protobuf.Message;
import io.metastore.raft.Leadership;
import io.metastore.raft.internal.runtime.PeerIds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.locks.Lock;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** jraft's node, corrected where version 1.4.1 departs from Raft. Thread-safe. */
public final class PatchedNode extends NodeImpl {

    private static final Logger log = LoggerFactory.getLogger(PatchedNode.class);

    private final NodeInternals internals = new NodeInternals(this);
    private volatile boolean initialized;
    private volatile Leadership lastElection = new Leadership(0, 0, false, false);

    private volatile LongUnaryOperator onElected = term -> 0;

    // Guarded by the node lock: in that term, reads wait until that index is committed.
    private long electedTerm;
    private long firstReadIndex;

    public PatchedNode(String group, PeerId self) {
        super(group, self);
    }

    @Override
    public boolean init(NodeOptions options) {
        try {
            if (!super.init(options)) {
                return false;
            }
        } catch (IllegalArgumentException failure) {
            // The last step is a sole voter's election. If its timer expires meanwhile, the timer has begun the next
            // one.
            if (!"Illegal state: STATE_FOLLOWER".equals(failure.getMessage())) {
                throw failure;
            }
        }
        internals.replicateFrom(
                ReplicatorLog.of(internals.log()), getCurrentConf().getLearners());
        boolean soleVoter = getCurrentConf().contains(getServerId())
                && latestConfiguration().isStable();
        if (getCurrentConf().size() == 1 && !soleVoter) {
            resetCommitIndex();
        }
        if (getCurrentConf().getLearners().contains(getServerId())) {
            // jraft starts this timer neither for a learner nor on its promotion, so the new voter would never
            // campaign. On a learner, a timeout only clears the leader.
            internals.electionTimer().start();
        }
        initialized = true;
        return true;
    }

    /**
     * With one voter, {@code initBallotBox} takes the whole log for committed, even on other members. Those would apply nothing
     * until the leader's commit index exceeds their last index, which never happens in an idle cluster.
     */
    private void resetCommitIndex() {
        internals.resetCommitIndex(getLastAppliedLogIndex());
    }

    NodeInternals internals() {
        return internals;
    }

    Lock exclusiveLock() {
        return writeLock;
    }

    /** The applied index including configuration entries. Takes no lock. */
    public long appliedIndex() {
        return internals.applier().getLastAppliedIndex();
    }

    /** Takes no lock. The result is at least the term in which the caller's latest known entry was committed. */
    public long currentTerm() {
        return internals.term();
    }

    /** The end of the log, which may not be durable yet. Does not take the node lock. */
    public LogId lastEntry() {
        return internals.log().getLastLogId(false);
    }

    /** The index of {@link #lastEntry}. Does not take the node lock. */
    public long lastIndex() {
        return internals.log().getLastLogIndex();
    }

    /** Whether the node has started, and has neither failed nor stopped. Takes no lock. */
    public boolean isRunning() {
        return initialized && getNodeState().isActive();
    }

    /** Reports each new {@link #appliedIndex} on the apply thread. */
    public void onApplied(LongConsumer listener) {
        internals.applier().addLastAppliedLogIndexListener(listener::accept);
    }

    /** The leader, which jraft reports only through the apply queue. Returns the previous result if the lock is taken. */
    public Leadership election() {
        if (readLock.tryLock()) {
            try {
                PeerId leader = getLeaderId();
                boolean self = isLeader(false);
                boolean transferring = !self && getServerId().equals(leader);
                lastElection =
                        new Leadership(internals.term(), transferring ? 0 : PeerIds.memberId(leader), self, false);
            } finally {
                readLock.unlock();
            }
        }
        return lastElection;
    }

    /** The commit index if this member is the leader and has committed an entry of its term. */
    public OptionalLong leaderCommitIndex() {
        readLock.lock();
        try {
            long index = internals.ballotBox().getLastCommittedIndex();
            return isLeader(false) && internals.log().getTerm(index) == internals.term()
                    ? OptionalLong.of(index)
                    : OptionalLong.empty();
        } finally {
            readLock.unlock();
        }
    }

    /** The data of an entry, even if it is not durable yet; null if it has none or was truncated. */
    public @Nullable ByteBuffer dataAt(long index) {
        LogEntry entry = entryAt(index);
        ByteBuffer data = entry == null ? null : entry.getData();
        return data == null || !data.hasRemaining() ? null : data.duplicate();
    }

    /** An entry, even if it is not durable yet; null if the log lacks it. */
    public @Nullable LogEntry entryAt(long index) {
        readLock.lock(); // keeps the log open
        try {
            if (!getNodeState().isActive()) {
                throw new IllegalStateException("the member has stopped");
            }
            return internals.log().getEntry(index);
        } finally {
            readLock.unlock();
        }
    }

    /** Runs the heartbeat timers of future replicators on {@code loop}. */
    public void scheduleHeartbeatsOn(ScheduledExecutorService loop) {
        ReplicatorOptions options = internals.replicatorOptions();
        options.setTimerManager(new HeartbeatScheduler(this, loop, options.getDynamicHeartBeatTimeoutMs()));
    }

    /** Starts replicating to a member that was unreachable, which jraft retries only twice per election timeout. */
    public void resumeReplication(PeerId member) {
        if (isLeader(false)) {
            internals.replicators().checkReplicator(member, true);
        }
    }

    /** Whether a replicator's lock is held. That of a lagging follower is held across disk reads. */
    public boolean isAnyReplicatorBusy() {
        for (ThreadId replicator : internals.replicators().listReplicators()) {
            if (replicator.isLocked()) {
                return true;
            }
        }
        return false;
    }

    /** Runs a task under the read lock, unless that requires waiting. Elections hold the lock across an fsync. */
    public boolean tryShared(Runnable task) {
        if (isAnyReplicatorBusy() || !readLock.tryLock()) {
            return false;
        }
        try {
            task.run();
            return true;
        } finally {
            readLock.unlock();
        }
    }

    /**
     * Runs the handler of a request if it will not block: the node lock is free, and the request requires neither
     * persisting a new term nor reading an old entry.
     */
    public boolean tryFollow(AppendEntriesRequest request, Runnable handler) {
        if (!initialized || !writeLock.tryLock()) {
            return false;
        }
        try {
            boolean routine = isFollowerIn(request.getTerm()) && request.getPrevLogIndex() >= appliedIndex();
            if (routine) {
                handler.run();
            }
            return routine;
        } finally {
            writeLock.unlock();
        }
    }

    private boolean isFollowerIn(long term) {
        return initialized && getNodeState() == State.STATE_FOLLOWER && internals.term() == term;
    }

    /** Handles a message of {@link CommitIndexBroadcaster}. If the entry matches, so do all entries before it. */
    public void handleCommitNotice(AppendEntriesRequest notice) {
        long index = notice.getPrevLogIndex();
        readLock.lock();
        try {
            if (isFollowerIn(notice.getTerm())
                    && notice.getPrevLogTerm() != 0
                    && internals.log().getTerm(index) == notice.getPrevLogTerm()) {
                internals.ballotBox().setLastCommittedIndex(Math.min(index, notice.getCommittedIndex()));
            }
        } finally {
            readLock.unlock();
        }
    }

    /**
     * Raft's commit index. {@link #getLastCommittedIndex} advances only when the apply thread starts a batch or loads a snapshot.
     *
     * @throws IllegalStateException if the node has failed or stopped
     */
    public long commitIndex() {
        return Math.max(getLastCommittedIndex(), internals.ballotBox().getLastCommittedIndex());
    }

    /** Like {@link #commitIndex}, but ignores snapshots and takes no node lock. */
    public long lastQuorumIndex() {
        return internals.ballotBox().getLastCommittedIndex();
    }

    /** The latest configuration with its log index and, during joint consensus, the old voters. */
    public ConfigurationEntry latestConfiguration() {
        readLock.lock();
        try {
            return internals.configuration();
        } finally {
            readLock.unlock();
        }
    }

    /**
     * jraft notices that a new voter has caught up only when it acknowledges an entry. If it did so before jraft began to
     * wait, the change would wait for the next write.
     */
    @Override
    public void changePeers(Configuration next, Closure done) {
        boolean addsVoter = !getCurrentConf().getPeers().containsAll(next.getPeers());
        super.changePeers(next, done);
        if (addsVoter && isLeader()) {
            apply(new Task(ByteBuffer.allocate(0), status -> {}));
        }
    }

    @Override
    public Status transferLeadershipTo(PeerId target) {
        writeLock.lock();
        try {
            Status status = super.transferLeadershipTo(target);
            if (status.isOk() && isTransferring()) {
                TransferTimeout.start(this);
            }
            return status;
        } finally {
            writeLock.unlock();
        }
    }

    boolean isTransferring() {
        return getNodeState() == State.STATE_TRANSFERRING;
    }

    /**
     * Decides by term, log and leader lease only (Ongaro's thesis, 4.1). jraft also requires the candidate to be a voter in the
     * local configuration, so a member that missed a promotion could block every election. A pre-vote is not recorded, which
     * makes it safe to evaluate under a known voter's name.
     */
    @Override
    public Message handlePreVoteRequest(RequestVoteRequest request) {
        Message response = evaluatePreVote(request);
        // jraft dates a leader's lease by its slowest live follower, so the leader would support that follower's
        // campaign.
        return isLeader() && response instanceof RequestVoteResponse vote
                ? vote.toBuilder().setGranted(false).build()
                : response;
    }

    /** jraft campaigns on a slow voter's late pre-vote even if a leader has appeared in the meantime. */
    @Override
    public void handlePreVoteResponse(PeerId voter, long term, RequestVoteResponse response) {
        if (!response.getGranted() || getLeaderId() == null) {
            super.handlePreVoteResponse(voter, term, response);
        }
    }

    /**
     * Sets a task that runs when this member has won the votes of its peers, before any proposal is appended. It receives the
     * term, and returns the index that reads must wait for.
     */
    public void onElected(LongUnaryOperator task) {
        onElected = task;
    }

    @Override
    public void handleRequestVoteResponse(PeerId voter, long term, RequestVoteResponse response) {
        writeLock.lock();
        try {
            boolean wasLeader = isLeader(false);
            super.handleRequestVoteResponse(voter, term, response);
            if (!wasLeader && isLeader(false)) {
                electedTerm = term;
                firstReadIndex = onElected.applyAsLong(term);
            }
        } finally {
            writeLock.unlock();
        }
    }

    /** Writes a new term and the vote in it at once. jraft writes them separately, which doubles the fsyncs. */
    @Override
    public Message handleRequestVoteRequest(RequestVoteRequest request) {
        PeerId candidate = new PeerId();
        LogId candidateLog = new LogId(request.getLastLogIndex(), request.getLastLogTerm());
        writeLock.lock();
        try {
            // The log in memory includes every entry that this member has acknowledged or still can.
            if (getNodeState().isActive()
                    && request.getTerm() > internals.term()
                    && candidate.parse(request.getServerId())
                    && !candidate.isEmpty()
                    && candidateLog.compareTo(internals.log().getLastLogId(false)) >= 0) {
                internals.vote(request.getTerm(), candidate);
            }
        } finally {
            writeLock.unlock();
        }
        return super.handleRequestVoteRequest(request);
    }

    private Message evaluatePreVote(RequestVoteRequest request) {
        List<PeerId> voters = getCurrentConf().getPeers();
        PeerId candidate = new PeerId();
        if (!candidate.parse(request.getServerId()) || latestConfiguration().contains(candidate)) {
            return super.handlePreVoteRequest(request);
        }
        if (voters.isEmpty()) {
            return preVoteWithEmptyLog(request);
        }
        PeerId known = voters.get(0);
        log.info("pre-vote from outside the local configuration candidate={} evaluatedAs={}", candidate, known);
        return super.handlePreVoteRequest(
                request.toBuilder().setServerId(known.toString()).build());
    }

    /** A joining member has no configuration until it receives its first entry, so any candidate's log is up to date. */
    private Message preVoteWithEmptyLog(RequestVoteRequest request) {
        Message response = super.handlePreVoteRequest(request);
        if (response instanceof RequestVoteResponse rejection && !rejection.hasErrorResponse()) {
            boolean granted = getLeaderId() == null && request.getTerm() >= rejection.getTerm();
            return rejection.toBuilder().setGranted(granted).build();
        }
        return response;
    }

    @Override
    public @Nullable Message handleAppendEntriesRequest(AppendEntriesRequest request, RpcRequestClosure done) {
        return super.handleAppendEntriesRequest(withoutCompactedEntries(request), done);
    }

    private AppendEntriesRequest withoutCompactedEntries(AppendEntriesRequest request) {
        readLock.lock(); // keeps the log open
        try {
            return getNodeState().isActive() ? CompactedEntries.skip(request, internals.log()) : request;
        } finally {
            readLock.unlock();
        }
    }

    @Override
    public void handleReadIndexRequest(ReadIndexRequest request, RpcResponseClosure<ReadIndexResponse> done) {
        readLock.lock();
        try {
            if (isLeader(false) && !canServeReadIndex()) {
                done.run(new Status(RaftError.EAGAIN, "the configuration is not committed yet"));
            } else {
                ReadIndexHeartbeats.send(() -> super.handleReadIndexRequest(request, done));
            }
        } finally {
            readLock.unlock();
        }
    }

    /**
     * jraft counts the leader towards the quorum even while it is being removed. With one voter, it also skips the check that the
     * leader has committed an entry of its term; the first such entry is the configuration.
     */
    private boolean canServeReadIndex() {
        ConfigurationEntry latest = latestConfiguration();
        return latest.getConf().contains(getServerId())
                && (electedTerm != internals.term() || firstReadIndex <= lastQuorumIndex())
                && (latest.getConf().size() > 1 || latest.getId().getIndex() <= commitIndex());
    }
}
