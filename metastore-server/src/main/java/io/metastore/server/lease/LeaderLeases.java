package io.metastore.server.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.peer.LeaseQuery;
import io.metastore.api.peer.LeaseTimes;
import io.metastore.raft.Leadership;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftNode;
import io.metastore.server.peer.PeerException;
import io.metastore.server.peer.PeerNetwork;
import io.metastore.server.replication.RetryTimer;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Routes renewals and TTL queries to the leader's keeper, local or remote. Renewal is idempotent,
 * so requests are retried until they time out (etcd: v3_server.go, LeaseRenew).
 */
public final class LeaderLeases implements LeaseAuthority {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

    private static final String RENEW = "LeaseRenew";
    private static final String TIME_TO_LIVE = "LeaseTimeToLive";

    private record LeaderRequest(String method, long id, long deadlineNanos, CompletableFuture<LeaseTimes> answer) {}

    private final LeaseKeeper keeper;
    private final RaftNode raft;
    private final PeerNetwork peers;
    private final Duration timeout;
    private final RetryTimer retries;
    private final Queue<LeaderRequest> waiting = new ConcurrentLinkedQueue<>();

    /**
     * @param timeout the request timeout
     */
    public LeaderLeases(
            LeaseKeeper keeper, RaftNode raft, PeerNetwork peers, Duration timeout, ScheduledExecutorService timer) {
        this.keeper = keeper;
        this.raft = raft;
        this.peers = peers;
        this.timeout = timeout;
        this.retries = new RetryTimer(timer, RETRY_PAUSE, this::retry);
        peers.handle(
                RENEW,
                (from, body, reply) -> answer(body, reply, id -> keeper.renew(id)
                        .thenApply(ttl -> LeaseTimes.newBuilder().setTtlSeconds(ttl))));
        peers.handle(
                TIME_TO_LIVE,
                (from, body, reply) ->
                        answer(body, reply, id -> keeper.timeToLive(id).thenApply(time -> LeaseTimes.newBuilder()
                                .setTtlSeconds(time.ttlSeconds())
                                .setGrantedSeconds(time.grantedSeconds()))));
    }

    @Override
    public CompletableFuture<Long> renew(long id) {
        if (raft.latestLeadership().self()) {
            return keeper.renew(id);
        }
        return forwardToLeader(RENEW, id).thenApply(LeaseTimes::getTtlSeconds);
    }

    /** The attached keys are read on this member, which first has to apply everything that the leader had applied. */
    @Override
    public CompletableFuture<LeaseTime> timeToLive(long id) {
        if (raft.leadership().self()) {
            return keeper.timeToLive(id);
        }
        return forwardToLeader(TIME_TO_LIVE, id).thenCompose(times -> {
            CompletableFuture<LeaseTime> applied = new CompletableFuture<>();
            raft.reads()
                    .pass(
                            () -> applied.complete(new LeaseTime(times.getTtlSeconds(), times.getGrantedSeconds())),
                            applied::completeExceptionally);
            return applied;
        });
    }

    /**
     * Retries all pending requests in one pass, because thousands may be waiting while there is no
     * leader.
     */
    private void retry() {
        for (int left = waiting.size(); left > 0; left--) {
            LeaderRequest next = waiting.poll();
            if (next == null) {
                return;
            }
            Leadership leadership = next.method().equals(RENEW) ? raft.latestLeadership() : raft.leadership();
            if (leadership.self()) {
                // This member was elected meanwhile, and can serve the client's retry itself.
                next.answer().completeExceptionally(EtcdError.LEADER_CHANGED.exception());
            } else {
                forwardToLeader(next);
            }
        }
    }

    private CompletableFuture<LeaseTimes> forwardToLeader(String method, long id) {
        CompletableFuture<LeaseTimes> answer = new CompletableFuture<>();
        forwardToLeader(new LeaderRequest(method, id, System.nanoTime() + timeout.toNanos(), answer));
        return answer;
    }

    private void forwardToLeader(LeaderRequest request) {
        CompletableFuture<LeaseTimes> answer = request.answer();
        Duration left = Duration.ofNanos(request.deadlineNanos() - System.nanoTime());
        Leadership leadership = raft.latestLeadership();
        if (left.isNegative() || left.isZero()) {
            // etcd's errors for a leader that does not respond, and for no leader.
            answer.completeExceptionally(
                    (leadership.hasLeader() ? EtcdError.TIMEOUT : EtcdError.NO_LEADER).exception());
            return;
        }
        if (!leadership.hasLeader() || leadership.self()) {
            retryLater(request);
            return;
        }
        byte[] query = LeaseQuery.newBuilder().setId(request.id()).build().toByteArray();
        var unused = peers.call(leadership.leaderMemberId(), request.method(), query, left)
                .whenComplete((body, failure) -> {
                    EtcdError known = failure == null ? null : errorOf(failure);
                    if (failure == null) {
                        complete(body, answer);
                    } else if (known != null && !isLeadershipError(known)) {
                        answer.completeExceptionally(known.exception());
                    } else {
                        retryLater(request);
                    }
                });
    }

    private void retryLater(LeaderRequest request) {
        waiting.add(request);
        retries.arm();
    }

    private static void complete(byte[] body, CompletableFuture<LeaseTimes> answer) {
        try {
            answer.complete(LeaseTimes.parseFrom(body));
        } catch (InvalidProtocolBufferException malformed) {
            answer.completeExceptionally(malformed);
        }
    }

    private static boolean isLeadershipError(EtcdError error) {
        return error == EtcdError.NO_LEADER
                || error == EtcdError.NOT_PRIMARY_LESSOR
                || error == EtcdError.LEADER_CHANGED;
    }

    private static @Nullable EtcdError errorOf(Throwable failure) {
        return failure instanceof PeerException peer ? peer.etcdError() : null;
    }

    private static void answer(
            byte[] body, PeerTransport.Reply reply, Function<Long, CompletableFuture<LeaseTimes.Builder>> request) {
        long id;
        try {
            id = LeaseQuery.parseFrom(body).getId();
        } catch (InvalidProtocolBufferException malformed) {
            reply.failed(malformed);
            return;
        }
        var unused = request.apply(id).whenComplete((times, failure) -> {
            Throwable cause = failure instanceof CompletionException wrapped ? wrapped.getCause() : failure;
            if (times != null) {
                reply.answered(times.build().toByteArray());
            } else if (cause instanceof EtcdException known) {
                reply.failed(new PeerException(
                        PeerException.Kind.ETCD_ERROR, known.error().name()));
            } else {
                reply.failed(new IllegalStateException(cause));
            }
        });
    }
}
