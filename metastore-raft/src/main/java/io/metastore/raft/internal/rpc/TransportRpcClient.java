package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.error.InvokeTimeoutException;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.InvokeContext;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;
import io.metastore.raft.internal.workaround.JraftInternals;
import io.metastore.raft.internal.workaround.ReadIndexHeartbeats;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Sends jraft's RPCs over the member's peer transport. */
public final class TransportRpcClient implements RpcClient {

    /** Election timeouts for which a vote may be in flight. The candidate's timer decides whether it is too late. */
    private static final int VOTE_TIMEOUTS = 60;

    private PeerTransport.@Nullable Client client;
    private MemberNodeOptions.@Nullable Rpc rpc;
    private long heartbeatTimeoutMillis;

    @Override
    public boolean init(RpcOptions options) {
        MemberNodeOptions member = (MemberNodeOptions) options;
        rpc = member.rpc();
        client = rpc.transport().connect(rpc.self());
        heartbeatTimeoutMillis = member.heartbeatTimeoutMillis();
        return true;
    }

    private PeerTransport.Client client() {
        return Objects.requireNonNull(client, "not initialized");
    }

    private MemberNodeOptions.Rpc rpc() {
        return Objects.requireNonNull(rpc, "not initialized");
    }

    @Override
    public void shutdown() {
        client().close();
    }

    @Override
    public boolean checkConnection(Endpoint endpoint) {
        return client().reachable(PeerIds.memberId(endpoint));
    }

    @Override
    public boolean checkConnection(Endpoint endpoint, boolean createIfAbsent) {
        return checkConnection(endpoint);
    }

    @Override
    public void closeConnection(Endpoint endpoint) {
        client().disconnect(PeerIds.memberId(endpoint));
    }

    @Override
    public void registerConnectEventListener(ReplicatorGroup replicatorGroup) {
        // PeerLiveness.memberUp starts the replicator of a member that was unreachable.
    }

    @Override
    public Object invokeSync(Endpoint endpoint, Object request, @Nullable InvokeContext context, long timeoutMillis)
            throws InterruptedException, RemotingException {
        if (request instanceof PingRequest) {
            // jraft pings while holding locks to check for a connection. An established one needs no round trip.
            if (client().awaitReachable(PeerIds.memberId(endpoint), timeoutMillis)) {
                return ErrorResponse.newBuilder().setErrorCode(0).build();
            }
            throw new RemotingException("no connection to member " + endpoint.getIp());
        }
        CompletableFuture<Object> response = new CompletableFuture<>();
        InvokeCallback complete = (result, failure) -> {
            if (failure == null) {
                response.complete(result);
            } else {
                response.completeExceptionally(failure);
            }
        };
        invokeAsync(endpoint, request, context, complete, timeoutMillis);
        try {
            return response.get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new InvokeTimeoutException(e);
        } catch (ExecutionException e) {
            throw new RemotingException(e.getCause());
        }
    }

    @Override
    public void invokeAsync(
            Endpoint endpoint,
            Object request,
            @Nullable InvokeContext context,
            InvokeCallback callback,
            long timeoutMillis) {
        PeerMethods.Method method = PeerMethods.of(request);
        Message message = (Message) request;
        long member = PeerIds.memberId(endpoint);
        byte[] body = rpc().encoder().apply(rpc().votes().outgoing(member, message));
        PeerProgress seen = rpc().progress();
        InvokeCallback trackedCallback = callback;
        if (request instanceof AppendEntriesRequest append) {
            long last = append.getPrevLogIndex() + append.getEntriesCount();
            // A follower caps the commit index at its last entry.
            seen.told(member, Math.min(last, append.getCommittedIndex()));
            if (append.getEntriesCount() > 0) {
                trackedCallback = trackingProgress(seen, member, append.getTerm(), last, callback);
            } else if (JraftInternals.isHeartbeat(append)) {
                trackedCallback = ReadIndexHeartbeats.guard(callback);
                timeoutMillis = heartbeatTimeoutMillis;
            }
        } else if (request instanceof RequestVoteRequest vote) {
            timeoutMillis *= vote.getPreVote() ? 1 : VOTE_TIMEOUTS;
            trackedCallback = (response, failure) -> callback.complete(
                    response instanceof RequestVoteResponse ballot
                            ? rpc().votes().checked(member, vote, ballot)
                            : response,
                    failure);
        } else if (request instanceof InstallSnapshotRequest install) {
            var refreshed = rpc().refresh().refresh();
            seen.snapshotSending(member);
            if (refreshed.isPresent()) {
                var _ = refreshed
                        .get()
                        .thenRunAsync(
                                () -> {
                                    callback.complete(rejectionOf(install), null);
                                    seen.snapshotSent(member);
                                },
                                callback.executor());
                return;
            }
        }
        InvokeCallback ended = rpc().meter().calling(member, request, trackedCallback);
        Executor executor = callback.executor();
        Reply reply = new Reply(
                member,
                rpc(),
                method,
                ended,
                executor == null ? Runnable::run : executor,
                rpc().transport().hasOwnThreads() && PeerMethods.isShort(message, body.length));
        if (PeerMethods.isOrderedWithEntries(message)) {
            client().callWithEntries(member, method.name(), body, timeoutMillis, reply);
            if (request instanceof AppendEntriesRequest append) {
                rpc().commits()
                        .sent(
                                member,
                                append,
                                notice -> client().callWithEntries(
                                                member,
                                                method.name(),
                                                notice.toByteArray(),
                                                heartbeatTimeoutMillis,
                                                PeerTransport.Reply.NONE));
            }
        } else {
            client().call(member, method.name(), body, timeoutMillis, reply);
        }
    }

    /** Builds a rejection that makes jraft close the snapshot and send the latest one. */
    private static InstallSnapshotResponse rejectionOf(InstallSnapshotRequest install) {
        return InstallSnapshotResponse.newBuilder()
                .setTerm(install.getTerm())
                .setSuccess(false)
                .build();
    }

    /** Follows up on an acknowledgement after jraft has processed it. */
    private InvokeCallback trackingProgress(
            PeerProgress seen, long member, long term, long last, InvokeCallback callback) {
        return (response, failure) -> {
            callback.complete(response, failure);
            if (response instanceof AppendEntriesResponse append && append.getSuccess()) {
                rpc().commits().broadcast();
                seen.taken(member, last);
                rpc().votes().acknowledged(member, term, last);
            }
        };
    }

    /**
     * Delivers the response to jraft.
     *
     * @param atOnce whether a success may be delivered on the transport thread, which saves a thread wake-up per write.
     *     Other results use {@code executor}, because they can block on long-held locks.
     */
    private record Reply(
            long member,
            MemberNodeOptions.Rpc rpc,
            PeerMethods.Method method,
            InvokeCallback callback,
            Executor executor,
            boolean atOnce)
            implements PeerTransport.Reply {

        @Override
        public void answered(byte[] body) {
            if (atOnce && !rpc.replicatorBusy().getAsBoolean()) {
                read(body);
            } else {
                run(() -> read(body));
            }
        }

        private void read(byte[] body) {
            Message message;
            try {
                message = method.parseResponse(body);
            } catch (InvalidProtocolBufferException e) {
                failed(e);
                return;
            }
            if (message instanceof AppendEntriesResponse append && append.getSuccess()) {
                if (append.hasLastLogIndex()) {
                    rpc.progress().answered(member, append.getTerm(), append.getLastLogIndex());
                }
            } else if (atOnce && !(message instanceof ReadIndexResponse)) {
                run(() -> complete(message, null));
                return;
            }
            complete(message, null);
        }

        @Override
        public void failed(Exception why) {
            run(() -> complete(
                    null,
                    why instanceof TimeoutException ? new InvokeTimeoutException(why) : new RemotingException(why)));
        }

        private void complete(@Nullable Message response, @Nullable Exception failure) {
            if (method.name().equals(PeerMethods.INSTALL_SNAPSHOT)) {
                if (response instanceof InstallSnapshotResponse install
                        && install.getErrorResponse().getErrorCode() == InstallSnapshotBackoff.NO_SPACE.getNumber()) {
                    rpc.progress().snapshotRefused(member);
                }
                Runnable deliver = () -> {
                    callback.complete(response, failure);
                    // Record the end of this transfer now, because jraft may already be sending the next snapshot.
                    rpc.progress().snapshotSent(member);
                };
                rpc.snapshots().answered(member, response, () -> run(deliver));
            } else {
                callback.complete(response, failure);
            }
        }

        private void run(Runnable task) {
            try {
                executor.execute(task);
            } catch (RejectedExecutionException e) {
                // The member is closing; no caller waits.
            }
        }
    }
}
