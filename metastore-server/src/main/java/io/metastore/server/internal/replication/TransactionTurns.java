package io.metastore.server.internal.replication;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.storage.internal.Refusal;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/**
 * Lets one very large transaction at a time into the cluster. A member holds its own as objects until it is applied, and cannot
 * postpone the entries of other members before it. The leader hands out the turns. Thread-safe.
 *
 * <p>A turn protects memory, not correctness. If the leader cannot be asked, or runs a release without turns, the transaction
 * goes ahead.
 */
public final class TransactionTurns {
    /** The response is the requested ID if it has the turn, and 0 if it has waited too long. */
    private static final PeerMethod<Long, Long> TAKE = new PeerMethod<>("TakeTransactionTurn", Codec.LONG, Codec.LONG);

    private static final PeerMethod<Long, Body> END = new PeerMethod<>("EndTransactionTurn", Codec.LONG, Codec.EMPTY);

    private final Replica replica;
    private final Duration timeout;
    private final TurnQueue queue;

    /** Starts serving peers. */
    public TransactionTurns(Replica replica, Duration requestTimeout, ScheduledExecutorService timer) {
        this.replica = replica;
        this.timeout = requestTimeout.multipliedBy(3);
        this.queue = new TurnQueue(requestTimeout, timeout, timer);
        TAKE.serve(replica.peers(), this::grant);
        END.serve(replica.peers(), this::end);
    }

    /** Completes with the action that ends the turn, or fails with {@code TOO_MANY_REQUESTS}. */
    public CompletableFuture<Runnable> take() {
        if (replica.state().members().members().size() == 1) {
            return completedFuture(() -> {});
        }
        long leader = replica.raft().leadership().leaderMemberId();
        long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        Runnable endTurn = () -> {
            var _ = call(leader, END, id, this::end);
        };
        return call(leader, TAKE, id, this::grant).exceptionally(unasked -> id).thenCompose(granted -> {
            if (granted != id) {
                throw Refusal.REQUEST_MEMORY.refuse().exception();
            }
            return caughtUp().thenApply(applied -> endTurn);
        });
    }

    private <R> CompletableFuture<R> call(
            long leader, PeerMethod<Long, R> method, long id, Function<Long, CompletableFuture<R>> local) {
        // No leader has the ID 0.
        return leader == replica.memberId() || leader == 0
                ? local.apply(id)
                : method.call(replica.peers(), leader, id, timeout);
    }

    private CompletableFuture<Long> grant(long id) {
        return queue.take(id)
                .thenCompose(granted -> granted ? caughtUp().thenApply(applied -> id) : completedFuture(0L));
    }

    private CompletableFuture<Body> end(long id) {
        queue.end(id);
        return completedFuture(Body.NONE);
    }

    /** Waits until this member has applied the transaction of the previous turn. */
    private CompletableFuture<Void> caughtUp() {
        return ReadGate.passed(replica.raft().reads()).exceptionally(noQuorum -> null);
    }
}
