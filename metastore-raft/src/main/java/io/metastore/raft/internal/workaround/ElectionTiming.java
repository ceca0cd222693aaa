package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import com.alipay.sofa.jraft.util.RepeatedTimer;
import com.alipay.sofa.jraft.util.Utils;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;

/**
 * Keeps a slow disk from failing every election. jraft starts its timers before it writes a vote, so they can expire before
 * the first message is sent. Here they start after the write, and a candidate allows its voters time for theirs. jraft also requests each vote
 * only once, so a candidate repeats its requests while it waits. Raft's safety depends on neither timers nor single delivery.
 */
public final class ElectionTiming {
    private static final int MAX_DOUBLINGS = 4;

    /** A voter may write the term and the vote separately, after it has flushed its log. */
    private static final int WRITES_PER_RESPONSE = 3;

    /** Election timeouts that count of one write. A longer one is a stall, which says little about the voters' disks. */
    private static final int MAX_WRITE_TIMEOUTS = 2;

    private static final int SUSPENDED_MILLIS = 3_600_000;

    private final PatchedNode node;
    private final AtomicInteger failedCampaigns = new AtomicInteger();

    /** The last term in which this member stored a vote for itself. Guarded by the node lock. */
    private long campaignTerm;

    public ElectionTiming(PatchedNode node) {
        this.node = node;
    }

    /** Runs a write of the term or vote with the timers suspended. Called under the node lock. */
    public void aroundWrite(Runnable write) {
        RepeatedTimer voteTimer = node.internals().voteTimer();
        voteTimer.reset(SUSPENDED_MILLIS);
        long start = Utils.monotonicMs();
        write.run();
        long end = Utils.monotonicMs();
        node.internals().setLastLeaderContact(end);
        int doublings = 0;
        if (node.getNodeState() == State.STATE_CANDIDATE) {
            campaignTerm = node.internals().term();
            // The voters may be slower than this member, which only a failed campaign reveals.
            doublings = Math.min(MAX_DOUBLINGS, failedCampaigns.getAndIncrement());
        }
        long timeout = node.getOptions().getElectionTimeoutMs();
        long writeMillis = Math.min(end - start, MAX_WRITE_TIMEOUTS * timeout);
        voteTimer.reset((int) Math.min(SUSPENDED_MILLIS, (timeout << doublings) + WRITES_PER_RESPONSE * writeMillis));
    }

    /** Requests all votes of the current campaign again, if there is one. May block on the node lock. */
    public void repeatVoteRequests() {
        if (node.getNodeState() != State.STATE_CANDIDATE) {
            return;
        }
        Lock lock = node.exclusiveLock();
        lock.lock();
        try {
            // jraft releases the lock between becoming a candidate and storing its vote.
            if (node.getNodeState() == State.STATE_CANDIDATE && node.internals().term() == campaignTerm) {
                for (PeerId voter : node.internals().configuration().listPeers()) {
                    if (!voter.equals(node.getServerId())
                            && node.getRpcService().isConnected(voter.getEndpoint())) {
                        requestVote(voter, campaignTerm);
                    }
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private void requestVote(PeerId voter, long term) {
        LogId last = node.internals().log().getLastLogId(false);
        RequestVoteRequest request = RequestVoteRequest.newBuilder()
                .setPreVote(false)
                .setGroupId(node.getGroupId())
                .setServerId(node.getServerId().toString())
                .setPeerId(voter.toString())
                .setTerm(term)
                .setLastLogIndex(last.getIndex())
                .setLastLogTerm(last.getTerm())
                .build();
        var _ = node.getRpcService()
                .requestVote(voter.getEndpoint(), request, new RpcResponseClosureAdapter<RequestVoteResponse>() {
                    @Override
                    public void run(Status status) {
                        if (status.isOk()) {
                            node.handleRequestVoteResponse(voter, term, getResponse());
                        }
                    }
                });
    }

    public void leaderKnown() {
        failedCampaigns.set(0);
    }
}
