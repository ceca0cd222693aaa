package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.impl.PingRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.AppendEntriesRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.GetFileRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.InstallSnapshotRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.ReadIndexRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.RequestVoteRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.TimeoutNowRequestProcessor;
import com.google.protobuf.Message;
import io.metastore.raft.internal.workaround.FollowerReadIndexPolicy;
import io.metastore.raft.internal.workaround.PatchedNode;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Passes a request to jraft's processor for it, and corrects the cases that jraft mishandles. Thread-safe. */
final class RequestProcessors {
    private final PatchedNode node;
    private final FollowerReadIndexPolicy reads;
    private final Map<String, RpcProcessor<? extends Message>> processors;

    RequestProcessors(PatchedNode node, Executor executor) {
        this.node = node;
        reads = new FollowerReadIndexPolicy(node);
        processors = Map.of(
                "AppendEntries",
                new UnorderedResponses(executor),
                "RequestVote",
                new RequestVoteRequestProcessor(executor),
                "ReadIndex",
                new ReadIndexRequestProcessor(executor),
                "TimeoutNow",
                new TimeoutNowRequestProcessor(executor),
                PeerMethods.INSTALL_SNAPSHOT,
                new InstallSnapshotRequestProcessor(executor),
                PeerMethods.GET_FILE,
                new GetFileRequestProcessor(executor),
                "Ping",
                new PingRequestProcessor(executor));
    }

    @SuppressWarnings("unchecked")
    void process(String from, String method, Message request, Consumer<Message> respond) {
        RpcProcessor<Message> processor = (RpcProcessor<Message>) processors.get(method);
        if (request instanceof InstallSnapshotRequest install && hasAllOf(install)) {
            respond.accept(InstallSnapshotResponse.newBuilder()
                    .setTerm(install.getTerm())
                    .setSuccess(true)
                    .build());
        } else if (processor != null) {
            processor.handleRequest(
                    new Context(from, respond),
                    request instanceof ReadIndexRequest read ? reads.decide(read) : request);
        }
    }

    /**
     * A leader that missed AppendEntries responses can send a snapshot below the applied index. jraft would fetch it,
     * reject it as stale and receive it again forever. Reporting success makes the leader continue after it (etcd:
     * raft.go, handleSnapshot).
     */
    private boolean hasAllOf(InstallSnapshotRequest install) {
        PeerId leader = node.getLeaderId();
        if (leader == null || !leader.toString().equals(install.getServerId())) {
            return false;
        }
        try {
            return install.getMeta().getLastIncludedIndex() <= node.getLastAppliedLogIndex();
        } catch (IllegalStateException stoppedMeanwhile) {
            return false;
        }
    }

    private record Context(String from, Consumer<Message> respond) implements RpcContext {

        @Override
        public void sendResponse(Object response) {
            respond.accept((Message) response);
        }

        @Override
        public Connection getConnection() {
            throw new UnsupportedOperationException("the transport does not expose its connections");
        }

        @Override
        public String getRemoteAddress() {
            return from;
        }
    }

    /**
     * Sends each AppendEntries response as soon as it is ready; the leader's replicator restores the order. jraft's processor
     * queues responses in request order, and drops them all when too many wait for a slow disk.
     */
    private static final class UnorderedResponses extends AppendEntriesRequestProcessor {

        UnorderedResponses(Executor executor) {
            super(executor);
        }

        @Override
        public @Nullable Message processRequest0(
                RaftServerService service, AppendEntriesRequest request, RpcRequestClosure done) {
            return service.handleAppendEntriesRequest(request, done);
        }
    }
}
