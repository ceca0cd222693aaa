package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import io.metastore.raft.internal.runtime.NodeStatus;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.runtime.ReadIndexSource;
import io.metastore.raft.internal.workaround.CommitIndexBroadcaster;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Heartbeat rounds. They confirm the commit index for ReadIndex, and send it to followers. */
public final class QuorumRounds implements ReadIndexSource, CommitIndexBroadcaster.Source {

    private static final Logger log = LoggerFactory.getLogger(QuorumRounds.class);

    private final NodeImpl node;
    private final ReadIndexRequest request;
    private final NodeStatus nodeStatus;
    private final PeerProgress progress;
    private final Executor executor;

    /** @param executor runs the callbacks */
    public QuorumRounds(NodeImpl node, String group, NodeStatus nodeStatus, PeerProgress progress, Executor executor) {
        this.node = node;
        this.request = ReadIndexRequest.newBuilder()
                .setGroupId(group)
                .setServerId(node.getNodeId().getPeerId().toString())
                .build();
        this.nodeStatus = nodeStatus;
        this.progress = progress;
        this.executor = executor;
    }

    // ---- for reads

    @Override
    public boolean passesAtOnce() {
        return nodeStatus.leadership().ready() && nodeStatus.isSoleVoter() && !nodeStatus.hasStopped();
    }

    @Override
    public void findIndex(LongConsumer found, Consumer<String> failed) {
        if (!nodeStatus.leadership().hasLeader() || nodeStatus.isClosing()) {
            // Also while this member has been elected and has not applied anything of its term.
            failed.accept("no leader");
            return;
        }
        node.handleReadIndexRequest(request, new RpcResponseClosureAdapter<ReadIndexResponse>() {
            @Override
            public void run(Status status) {
                // On another thread: jraft holds a monitor here that it also takes under the node lock, and the
                // callback takes the node lock.
                try {
                    executor.execute(() -> tell(status));
                } catch (RejectedExecutionException e) {
                    log.debug("closing already", e);
                }
            }

            private void tell(Status status) {
                if (status.isOk() && getResponse().getSuccess()) {
                    found.accept(getResponse().getIndex());
                } else {
                    failed.accept(status.toString());
                }
            }
        });
    }

    @Override
    public long appliedIndex() {
        // jraft counts its own entries too, but later.
        return Math.max(nodeStatus.applied(), node.getLastAppliedLogIndex());
    }

    @Override
    public boolean leads() {
        return nodeStatus.leadership().self() && node.isLeader(false);
    }

    // ---- for followers

    @Override
    public boolean isDue(long index) {
        if (!nodeStatus.leadership().self() || nodeStatus.hasStopped()) {
            return false;
        }
        PeerId self = node.getNodeId().getPeerId();
        for (PeerId peer : node.getCurrentConf().getPeers()) {
            if (!peer.equals(self)
                    && progress.canBeTold(PeerIds.memberId(peer), index)
                    && node.getRpcService().isConnected(peer.getEndpoint())) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void send(Runnable done) {
        node.handleReadIndexRequest(request, new RpcResponseClosureAdapter<ReadIndexResponse>() {
            @Override
            public void run(Status status) {
                done.run();
            }
        });
    }
}
