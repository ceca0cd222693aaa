package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.NodeImpl;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership when a reachable follower has no replicator. jraft retries the followers that were unreachable
 * at election, but forgets them when a leadership transfer starts. If that transfer fails, they get no RPCs for the
 * rest of the term.
 */
public final class MissingReplicatorWatchdog implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(MissingReplicatorWatchdog.class);

    /** How many election timeouts a follower may go without an RPC. jraft normally retries within one. */
    private static final int TIMEOUT_TICKS = 4;

    private final NodeImpl node;
    private final PeerProgress progress;
    private final Runnable transferLeadership;
    private final Executor executor;

    /** Election timeouts for which a reachable follower has not been contacted. */
    private int ticks;

    /**
     * @param transferLeadership transfers leadership; the new leader contacts all followers
     * @param executor may block on the node lock
     */
    public MissingReplicatorWatchdog(
            NodeImpl node, PeerProgress progress, Runnable transferLeadership, Executor executor) {
        this.node = node;
        this.progress = progress;
        this.transferLeadership = transferLeadership;
        this.executor = executor;
    }

    /** Called once per election timeout on the timer thread. */
    @Override
    public void run() {
        List<String> missing = node.isLeader(false) ? reachablePeersExcept(progress.takeCalled()) : List.of();
        ticks = missing.isEmpty() ? 0 : ticks + 1;
        if (ticks == TIMEOUT_TICKS) {
            ticks = 0;
            log.warn("reachable followers have no replicator, transferring leadership members={}", missing);
            executor.execute(transferLeadership);
        }
    }

    /** The reachable peers that are not in {@code contacted}. */
    private List<String> reachablePeersExcept(Set<Long> contacted) {
        RaftMembers members = PeerIds.members(node.getCurrentConf());
        long self = PeerIds.memberId(node.getServerId());
        return Stream.concat(members.voters().stream(), members.learners().stream())
                .filter(member -> member != self && !contacted.contains(member))
                .filter(member ->
                        node.getRpcService().isConnected(PeerIds.of(member).getEndpoint()))
                .map(Long::toHexString)
                .toList();
    }
}
