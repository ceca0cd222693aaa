package io.metastore.server.internal.features.standby.following;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.internal.concurrent.Completions;
import io.metastore.raft.Leadership;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.replication.Replica;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A request that is sent once, to the present leader. Unlike {@code LeaderCalls}, it does not follow the leader: a status
 * must report that there is none, and a second switchover must not overlap the first one's removal of its fence. The handler must not
 * block.
 */
public record LeaderCall<Q, R>(Replica replica, PeerMethod<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
    public static <Q, R> LeaderCall<Q, R> register(
            Replica replica, PeerMethod<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
        method.serve(replica.peers(), handler);
        return new LeaderCall<>(replica, method, handler);
    }

    /** Fails with UNAVAILABLE. */
    public CompletableFuture<R> call(Q request, Duration timeout) {
        Leadership leadership = replica.raft().leadership();
        if (!leadership.hasLeader()) {
            return CompletableFuture.failedFuture(EtcdError.NO_LEADER.exception());
        }
        byte[] body = method.request().encoder().apply(request);
        CompletableFuture<byte[]> response = leadership.self()
                ? Completions.orTimeout(
                        method.handle(body, handler),
                        timeout,
                        replica.peers().eventLoop().orElseThrow())
                : replica.peers().call(leadership.leaderMemberId(), method.name(), body, timeout);
        return response.exceptionally(failure -> {
                    throw Status.UNAVAILABLE
                            .withDescription("no response from the standby's leader: " + failure)
                            .asRuntimeException();
                })
                .thenApply(method.response().decoder());
    }
}
