package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.util.RepeatedTimer;
import com.alipay.sofa.jraft.util.Utils;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps a slow disk from failing every election. jraft starts its timers before it writes a vote, so they can expire before
 * the first message is sent. Here they start after the write, and a candidate allows its voters time for theirs. Only
 * timers change, on which Raft's safety does not depend. Called under the node lock, except for {@link #leaderKnown}.
 */
public final class ElectionTiming {
    private static final int MAX_DOUBLINGS = 4;

    /** A voter may write the term and the vote separately, after it has flushed its log. */
    private static final int WRITES_PER_RESPONSE = 3;

    private static final int SUSPENDED_MILLIS = 3_600_000;

    private final PatchedNode node;
    private final AtomicInteger failedCampaigns = new AtomicInteger();

    public ElectionTiming(PatchedNode node) {
        this.node = node;
    }

    /** Runs a write of the term or vote with the timers suspended. */
    public void aroundWrite(Runnable write) {
        RepeatedTimer voteTimer = node.internals().voteTimer();
        voteTimer.reset(SUSPENDED_MILLIS);
        long start = Utils.monotonicMs();
        write.run();
        long end = Utils.monotonicMs();
        node.internals().setLastLeaderContact(end);
        // The voters may be slower than this member, which only a failed campaign reveals.
        int doublings = node.getNodeState() == State.STATE_CANDIDATE
                ? Math.min(MAX_DOUBLINGS, failedCampaigns.getAndIncrement())
                : 0;
        long timeout = node.getOptions().getElectionTimeoutMs();
        voteTimer.reset((int) Math.min(SUSPENDED_MILLIS, (timeout << doublings) + WRITES_PER_RESPONSE * (end - start)));
    }

    public void leaderKnown() {
        failedCampaigns.set(0);
    }
}
