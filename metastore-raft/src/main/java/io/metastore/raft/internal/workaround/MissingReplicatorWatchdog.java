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
 * Has another member lead where jraft has forgotten to call one. As leader it calls whom it could reach when it was elected, and the
 * others as soon as they are there. But when it begins to hand over the lead it forgets these; and if that comes to nothing, they
 * would be without a leader for as long as it leads.
 */
public final class MissingReplicatorWatchdog implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(MissingReplicatorWatchdog.class);

    /** In election timeouts. Whom jraft has not forgotten it calls within one. */
    private static final int PATIENCE = 4;

    private final NodeImpl node;
    private final PeerProgress progress;
    private final Runnable handOver;
    private final Executor executor;

    /** For how many election timeouts somebody has been there who was not called. */
    private int looks;

    /**
     * @param handOver has another member lead, which then calls all
     * @param executor may wait for raft's lock
     */
    public MissingReplicatorWatchdog(NodeImpl node, PeerProgress progress, Runnable handOver, Executor executor) {
        this.node = node;
        this.progress = progress;
        this.handOver = handOver;
        this.executor = executor;
    }

    /** Once in an election timeout. The timer thread. */
    @Override
    public void run() {
        List<String> forgotten = node.isLeader(false) ? thereBut(progress.takeCalled()) : List.of();
        looks = forgotten.isEmpty() ? 0 : looks + 1;
        if (looks == PATIENCE) {
            looks = 0;
            log.warn("members are there and not called, another is to lead members={}", forgotten);
            executor.execute(handOver);
        }
    }

    /** Those of the others that can be reached and are not among {@code called}. */
    private List<String> thereBut(Set<Long> called) {
        RaftMembers members = PeerIds.members(node.getCurrentConf());
        long self = PeerIds.memberId(node.getServerId());
        return Stream.concat(members.voters().stream(), members.learners().stream())
                .filter(member -> member != self && !called.contains(member))
                .filter(member ->
                        node.getRpcService().isConnected(PeerIds.of(member).getEndpoint()))
                .map(Long::toHexString)
                .toList();
    }
}
