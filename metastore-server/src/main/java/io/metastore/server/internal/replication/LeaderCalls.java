package io.metastore.server.internal.replication;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.internal.concurrent.Completions;
import io.metastore.raft.Leadership;
import io.metastore.raft.PeerTransport;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.storage.internal.Refusal;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Delivers requests that only the leader can serve, whether that is this member or a peer. A request follows the leader:
 * it waits while there is none, and goes to a new one without waiting for the old one's response. It may therefore be
 * executed more than once. Thread-safe.
 */
public final class LeaderCalls {
    /** Also bounds the delay until a leader is noticed that a busy apply thread has not reported yet. */
    private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

    private static final int MAX_PENDING = 1 << 16;

    private final Supplier<Leadership> leadership;
    private final PeerNetwork peers;
    private final RetryTimer retries;
    private final Set<Call> pending = ConcurrentHashMap.newKeySet();

    public LeaderCalls(Supplier<Leadership> leadership, PeerNetwork peers, ScheduledExecutorService timer) {
        this.leadership = leadership;
        this.peers = peers;
        this.retries = new RetryTimer(timer, RETRY_PAUSE, this::retry);
    }

    /**
     * Serves a method for this member and its peers.
     *
     * @param handler must not block. If this member cannot act as the leader, it fails with {@code NO_LEADER}, {@code
     *     LEADER_CHANGED} or {@code NOT_PRIMARY_LESSOR}, and the request is repeated. Other etcd errors reach the caller.
     */
    public <Q, R> Method<Q, R> register(PeerMethod<Q, R> type, Function<Q, CompletableFuture<R>> handler) {
        Method<Q, R> method = new Method<>(type, handler);
        peers.handle(type.name(), (from, request, reply) -> method.serve(request, reply));
        return method;
    }

    /** Does not block. */
    public void leadershipChanged(Leadership now) {
        if (now.hasLeader() && !pending.isEmpty()) {
            retries.runSoon();
        }
    }

    private void retry() {
        Leadership now = leadership.get();
        long nanos = System.nanoTime();
        pending.forEach(call -> call.advance(now, nanos));
        if (!pending.isEmpty()) {
            retries.arm();
        }
    }

    /** One kind of request. */
    public final class Method<Q, R> {
        private final PeerMethod<Q, R> type;
        private final Function<Q, CompletableFuture<R>> handler;

        private Method(PeerMethod<Q, R> type, Function<Q, CompletableFuture<R>> handler) {
            this.type = type;
            this.handler = handler;
        }

        /** The timeout does not interrupt this member's own handler, which bounds its waits itself. */
        public CompletableFuture<R> call(Q request, Duration timeout) {
            return call(request, timeout, Requester.MEMBER, () -> {});
        }

        /** Makes no attempt after the requester has left, and runs {@code onRepeat} before each attempt but the first. */
        public CompletableFuture<R> call(Q request, Duration timeout, Requester requester, Runnable onRepeat) {
            if (pending.size() >= MAX_PENDING) {
                return CompletableFuture.failedFuture(
                        Refusal.LEADER_CALLS.refuse().exception());
            }
            long nanos = System.nanoTime();
            Call call = new Call(
                    this, type.request().encoder().apply(request), nanos + timeout.toNanos(), requester, onRepeat);
            call.advance(leadership.get(), nanos);
            if (!call.response.isDone()) {
                pending.add(call);
                var _ = call.response.whenComplete((response, failure) -> pending.remove(call));
                retries.arm();
            }
            CompletableFuture<R> decoded =
                    call.response.thenApply(type.response().decoder());
            // A caller that gives up, by its own timeout for example, ends the call.
            var _ = decoded.whenComplete((response, failure) -> call.response.cancel(false));
            return decoded;
        }

        private CompletableFuture<byte[]> handle(byte[] request) {
            return type.handle(request, handler);
        }

        private void serve(byte[] request, PeerTransport.Reply reply) {
            var _ = handle(request).whenComplete((response, failure) -> {
                EtcdError known = errorOf(failure);
                if (failure == null) {
                    reply.answered(response);
                } else if (known != null) {
                    reply.failed(new PeerException(PeerException.Kind.ETCD_ERROR, known.name()));
                } else {
                    reply.failed(new PeerException(PeerException.Kind.UNKNOWN, String.valueOf(failure.getMessage())));
                }
            });
        }
    }

    private static final class Attempt {
        final Leadership target;
        volatile boolean failed;

        Attempt(Leadership target) {
            this.target = target;
        }

        boolean isRunningOn(Leadership leader) {
            return !failed && target.term() == leader.term() && target.leaderMemberId() == leader.leaderMemberId();
        }
    }

    /** Advanced by the caller until it is pending, and then by the timer. */
    private final class Call {
        final CompletableFuture<byte[]> response = new CompletableFuture<>();

        private final Method<?, ?> method;
        private final byte[] request;
        private final long deadlineNanos;
        private final Requester requester;
        private final Runnable onRepeat;
        private volatile @Nullable Attempt latest;

        Call(Method<?, ?> method, byte[] request, long deadlineNanos, Requester requester, Runnable onRepeat) {
            this.requester = requester;
            this.onRepeat = onRepeat;
            this.method = method;
            this.request = request;
            this.deadlineNanos = deadlineNanos;
        }

        void advance(Leadership now, long nanos) {
            Attempt last = latest;
            boolean running = last != null && last.isRunningOn(now);
            if (running && now.self()) {
                return;
            }
            if (nanos - deadlineNanos >= 0) {
                // etcd's errors for a leader that does not respond, and for no leader.
                response.completeExceptionally((now.hasLeader() ? EtcdError.TIMEOUT : EtcdError.NO_LEADER).exception());
            } else if (!running && !requester.isWaiting()) {
                response.completeExceptionally(Requester.left());
            } else if (!running && now.hasLeader()) {
                start(new Attempt(now), Duration.ofNanos(deadlineNanos - nanos));
            }
        }

        private void start(Attempt attempt, Duration timeout) {
            if (latest != null) {
                onRepeat.run();
            }
            latest = attempt;
            CompletableFuture<byte[]> result = attempt.target.self()
                    ? method.handle(request)
                    : peers.call(attempt.target.leaderMemberId(), method.type.name(), request, timeout);
            var _ = result.whenComplete((body, failure) -> {
                if (failure == null) {
                    response.complete(body);
                    return;
                }
                EtcdError known = errorOf(failure);
                if (attempt != latest
                        || (known == null ? failure instanceof PeerException : isLeadershipError(known))) {
                    attempt.failed = true;
                } else {
                    response.completeExceptionally(known == null ? failure : known.exception());
                }
            });
        }
    }

    private static boolean isLeadershipError(EtcdError error) {
        return error == EtcdError.NO_LEADER
                || error == EtcdError.NOT_PRIMARY_LESSOR
                || error == EtcdError.LEADER_CHANGED;
    }

    private static @Nullable EtcdError errorOf(@Nullable Throwable failure) {
        Throwable cause = failure == null ? null : Completions.causeOf(failure);
        if (cause instanceof EtcdException known) {
            return known.error();
        }
        return cause instanceof PeerException peer ? peer.etcdError() : null;
    }
}
