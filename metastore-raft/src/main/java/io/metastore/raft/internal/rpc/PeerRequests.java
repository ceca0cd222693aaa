package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.internal.runtime.ApplyLag;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.ThreadNames;
import io.metastore.raft.internal.snapshot.SnapshotRateLimiter;
import io.metastore.raft.internal.workaround.EntryBackpressure;
import io.metastore.raft.internal.workaround.FastFailover;
import io.metastore.raft.internal.workaround.PatchedNode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Dispatches peer requests to jraft. Only {@link PeerMethods} are served, not jraft's administrative RPCs. */
public final class PeerRequests implements PeerTransport.Service, AutoCloseable {

    private static final int THREADS = 8;
    private static final int MAX_QUEUED = 4096;
    private static final long IDLE_SECONDS = 10;

    private final PatchedNode node;
    private final LeaderCheck leaders;
    private final VoteGuard votes;
    private final boolean inline;
    private final FastFailover failover;
    private final Runnable onDisconnect;
    private final RaftObserver observer;
    private final ApplyLag lag;
    private final ThreadPoolExecutor executor;
    private final SnapshotRateLimiter snapshotLimiter;
    private final ScheduledExecutorService timer;
    private final RequestProcessors processors;
    private final PeerLiveness liveness;
    private final Map<String, PeerConnection> connections = new ConcurrentHashMap<>();

    /**
     * @param inline whether short requests may run on the transport's thread
     * @param onDisconnect runs when a peer's connection closes
     * @param timer schedules delayed work
     * @param observer notified of incoming snapshots
     */
    public PeerRequests(
            PatchedNode node,
            LeaderCheck leaders,
            VoteGuard votes,
            boolean inline,
            FastFailover failover,
            Runnable onDisconnect,
            ThreadNames names,
            SnapshotRateLimiter snapshotLimiter,
            ScheduledExecutorService timer,
            RaftObserver observer,
            ApplyLag lag) {
        this.lag = lag;
        this.node = node;
        this.leaders = leaders;
        this.votes = votes;
        this.inline = inline;
        this.failover = failover;
        this.onDisconnect = onDisconnect;
        this.snapshotLimiter = snapshotLimiter;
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
        processors = new RequestProcessors(node, executor);
        liveness = new PeerLiveness(node, failover, executor);
    }

    @Override
    public void handle(String from, String method, byte[] body, PeerTransport.Reply reply) {
        PeerMethods.Method known = PeerMethods.named(method);
        if (known == null) {
            reply.failed(new IllegalArgumentException("unknown Raft RPC " + method));
            return;
        }
        try {
            Message request = known.parseRequest(body);
            if (request instanceof AppendEntriesRequest append) {
                lag.committed(append.getCommittedIndex(), System.nanoTime());
            }
            PeerConnection connection = connections.computeIfAbsent(from, this::connectionOf);
            Runnable task = () -> serve(known, request, connection, reply);
            if (!(inline && PeerMethods.isShort(request, body.length) && tryInline(request, connection, task))) {
                executorFor(request, connection).execute(task);
            }
        } catch (InvalidProtocolBufferException | RejectedExecutionException e) {
            reply.failed(e);
        }
    }

    private boolean tryInline(Message request, PeerConnection connection, Runnable task) {
        return request instanceof AppendEntriesRequest append
                ? connection.inOrder.isIdle() && node.tryFollow(append, task)
                : node.isLeader(false) && node.tryShared(task);
    }

    @SuppressWarnings("ReferenceEquality")
    private void serve(
            PeerMethods.Method method, Message request, PeerConnection connection, PeerTransport.Reply reply) {
        if (!leaders.accepts(request)) {
            reply.failed(new IllegalStateException("the follower has applied entries that the leader lacks"));
            return;
        }
        Message refusal = votes.refusalOf(request);
        if (refusal != null) {
            respond(method, refusal, reply);
            return;
        }
        if (reply == PeerTransport.Reply.NONE && request instanceof AppendEntriesRequest notice) {
            node.handleCommitNotice(notice);
            return;
        }
        Consumer<Message> observing =
                request instanceof AppendEntriesRequest ? connection.backpressure::answered : observing(request);
        if (request instanceof AppendEntriesRequest append && connection.backpressure.refuses(append)) {
            respond(method, EntryBackpressure.BUSY, reply);
            return;
        }
        processors.process(connection.from, method.name(), request, response -> {
            observing.accept(response);
            respond(method, response, reply);
        });
    }

    private Executor executorFor(Message request, PeerConnection connection) {
        if (request instanceof PingRequest) {
            return Runnable::run; // peers wait for this response while holding locks, so it must not block
        }
        // Processes each leader's entries serially. jraft uses a thread per leader instead, and stopping that thread
        // can deadlock.
        return request instanceof AppendEntriesRequest ? connection.inOrder : executor;
    }

    private void respond(PeerMethods.Method method, Message response, PeerTransport.Reply reply) {
        byte[] body = method.bytesOf(votes.responding(response));
        long wait = method.name().equals(PeerMethods.GET_FILE) ? snapshotLimiter.reserve(body.length) : 0;
        if (wait == 0) {
            reply.answered(body);
        } else if (wait == SnapshotRateLimiter.FULL) {
            reply.failed(new RejectedExecutionException("too many concurrent snapshot requests"));
        } else {
            try {
                var _ = timer.schedule(() -> reply.answered(body), wait, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException closed) {
                reply.failed(closed);
            }
        }
    }

    /** Observes the response before it is sent. */
    private Consumer<Message> observing(Message request) {
        if (request instanceof RequestVoteRequest vote && vote.getPreVote()) {
            return respond -> {
                if (respond instanceof RequestVoteResponse response && response.getGranted()) {
                    failover.preVoteGranted();
                }
            };
        }
        if (!(request instanceof InstallSnapshotRequest snapshot)) {
            return respond -> {};
        }
        PeerId leader = new PeerId();
        if (!leader.parse(snapshot.getServerId())) {
            return respond -> {};
        }
        long from = PeerIds.memberId(leader);
        long start = System.nanoTime();
        observer.snapshotReceiving(from);
        return respond -> {
            boolean success = respond instanceof InstallSnapshotResponse installed && installed.getSuccess();
            observer.snapshotReceived(from, success, System.nanoTime() - start);
        };
    }

    private PeerConnection connectionOf(String from) {
        return new PeerConnection(from, new SerialExecutor(executor, MAX_QUEUED), new EntryBackpressure(node));
    }

    @Override
    public void disconnected(String from) {
        PeerConnection closed = connections.remove(from);
        onDisconnect.run();
        if (closed != null && !closed.inOrder.isIdle()) {
            liveness.reportAgainAfter(closed.inOrder);
        }
    }

    @Override
    public void memberUp(long member) {
        liveness.memberUp(member);
    }

    @Override
    public void memberDown(long member) {
        liveness.memberDown(member);
    }

    @Override
    public void close() {
        executor.shutdown();
        connections.clear();
    }

    private record PeerConnection(String from, SerialExecutor inOrder, EntryBackpressure backpressure) {}
}
