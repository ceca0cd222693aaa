package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.impl.PingRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.AppendEntriesRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.GetFileRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.InstallSnapshotRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.ReadIndexRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.RequestVoteRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.TimeoutNowRequestProcessor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.ThreadNames;
import io.metastore.raft.internal.snapshot.SnapshotRateLimiter;
import io.metastore.raft.internal.workaround.EntryBackpressure;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Hands what other members call to jraft. Only the calls of {@link PeerMethods} exist; there is no remote control. */
public final class PeerRequests implements PeerTransport.Service, AutoCloseable {

    private static final int THREADS = 8;
    private static final int MAX_QUEUED = 4096;
    private static final long IDLE_SECONDS = 10;

    private final Node node;
    private final UnaryOperator<ReadIndexRequest> reads;
    private final RaftObserver observer;
    private final ThreadPoolExecutor executor;
    private final SnapshotRateLimiter pace;
    private final ScheduledExecutorService timer;
    private final Map<String, RpcProcessor<? extends Message>> processors;
    private final Map<String, PeerConnection> connections = new ConcurrentHashMap<>();

    /**
     * @param reads decides whether a read of another member needs a round; see {@code FollowerReadIndexPolicy}
     * @param timer for what may not go on at once
     * @param observer told of the snapshots that come in
     */
    public PeerRequests(
            Node node,
            UnaryOperator<ReadIndexRequest> reads,
            ThreadNames names,
            SnapshotRateLimiter pace,
            ScheduledExecutorService timer,
            RaftObserver observer) {
        this.node = node;
        this.reads = reads;
        this.pace = pace;
        this.timer = timer;
        this.observer = observer;
        executor = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_QUEUED),
                names.factory("raft-peer"));
        executor.allowCoreThreadTimeOut(true);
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

    @Override
    public void handle(String from, String method, byte[] body, PeerTransport.Reply reply) {
        PeerMethods.Method known = PeerMethods.named(method);
        if (known == null) {
            reply.failed(new IllegalArgumentException("members do not call " + method));
            return;
        }
        try {
            Message request = known.parseRequest(body);
            PeerConnection connection = connections.computeIfAbsent(from, this::connectionOf);
            Consumer<Message> observing =
                    request instanceof AppendEntriesRequest ? connection.backpressure::answered : observing(request);
            RpcContext context = new Context(connection, answer -> {
                observing.accept(answer);
                answer(known, answer, reply);
            });
            executorFor(request, connection).execute(() -> {
                if (request instanceof AppendEntriesRequest append && connection.backpressure.refuses(append)) {
                    answer(known, EntryBackpressure.BUSY, reply);
                } else if (request instanceof InstallSnapshotRequest install && hasAllOf(install)) {
                    context.sendResponse(InstallSnapshotResponse.newBuilder()
                            .setTerm(install.getTerm())
                            .setSuccess(true)
                            .build());
                } else if (request instanceof ReadIndexRequest read) {
                    process(method, context, reads.apply(read));
                } else {
                    process(method, context, request);
                }
            });
        } catch (InvalidProtocolBufferException | RejectedExecutionException e) {
            reply.failed(e);
        }
    }

    /**
     * A leader that has missed the answers to its entries may send a snapshot of less than this member has applied. jraft would
     * fetch that, refuse it as stale, and be sent it again without end. Told that it is there, the leader goes on behind it (etcd:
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

    private Executor executorFor(Message request, PeerConnection connection) {
        if (request instanceof PingRequest) {
            return Runnable::run; // members wait for it with locks held, so it waits for nothing
        }
        // Entries of one leader are taken in one after the other. Not as jraft would do it, with a thread for each
        // leader: ending that thread can wait for a lock that the thread itself needs.
        return request instanceof AppendEntriesRequest ? connection.inOrder : executor;
    }

    private void answer(PeerMethods.Method method, Message response, PeerTransport.Reply reply) {
        byte[] body = method.bytesOf(response);
        long wait = method.name().equals(PeerMethods.GET_FILE) ? pace.reserve(body.length) : 0;
        if (wait == 0) {
            reply.answered(body);
        } else if (wait == SnapshotRateLimiter.FULL) {
            reply.failed(new RejectedExecutionException("too many members ask for a snapshot at once"));
        } else {
            try {
                var unused = timer.schedule(() -> reply.answered(body), wait, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException closed) {
                reply.failed(closed);
            }
        }
    }

    /** What is to be told of the answer before it leaves. */
    private Consumer<Message> observing(Message request) {
        if (!(request instanceof InstallSnapshotRequest snapshot)) {
            return answer -> {};
        }
        PeerId leader = new PeerId();
        if (!leader.parse(snapshot.getServerId())) {
            return answer -> {};
        }
        long from = PeerIds.memberId(leader);
        long start = System.nanoTime();
        observer.snapshotReceiving(from);
        return answer -> {
            boolean success = answer instanceof InstallSnapshotResponse installed && installed.getSuccess();
            observer.snapshotReceived(from, success, System.nanoTime() - start);
        };
    }

    private PeerConnection connectionOf(String from) {
        return new PeerConnection(from, new SerialExecutor(executor, MAX_QUEUED), new EntryBackpressure(node));
    }

    @SuppressWarnings("unchecked")
    private void process(String method, RpcContext context, Message request) {
        RpcProcessor<? extends Message> processor = processors.get(method);
        if (processor != null) {
            ((RpcProcessor<Message>) processor).handleRequest(context, request);
        }
    }

    @Override
    public void disconnected(String from) {
        connections.remove(from);
    }

    @Override
    public void close() {
        executor.shutdown();
        connections.clear();
    }

    private record Context(PeerConnection connection, Consumer<Message> answer) implements RpcContext {

        @Override
        public void sendResponse(Object response) {
            answer.accept((Message) response);
        }

        @Override
        public Connection getConnection() {
            throw new UnsupportedOperationException("the transport does not expose its connections");
        }

        @Override
        public String getRemoteAddress() {
            return connection.from;
        }
    }

    private record PeerConnection(String from, Executor inOrder, EntryBackpressure backpressure) {}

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
