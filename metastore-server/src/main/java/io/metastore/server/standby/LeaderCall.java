package io.metastore.server.standby;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.raft.Leadership;
import io.metastore.server.peer.PeerException;
import io.metastore.server.replication.Replica;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A request that is sent once, to the present leader. Unlike {@code LeaderCalls}, it does not follow the leader: a status
 * must report that there is none, and a second switchover must not overlap the first one's removal of its fence. The handler must not
 * block.
 */
record LeaderCall(Replica replica, String method, Function<byte[], CompletableFuture<byte[]>> handler) {

    static LeaderCall register(Replica replica, String method, Function<byte[], CompletableFuture<byte[]>> handler) {
        LeaderCall call = new LeaderCall(replica, method, handler);
        replica.peers().handle(method, (from, body, reply) -> {
            var unused = call.handle(body).whenComplete((response, failure) -> {
                if (failure == null) {
                    reply.answered(response);
                } else {
                    reply.failed(new PeerException(PeerException.Kind.UNKNOWN, String.valueOf(failure.getMessage())));
                }
            });
        });
        return call;
    }

    /** Fails with UNAVAILABLE. */
    CompletableFuture<byte[]> call(byte[] request, Duration timeout) {
        Leadership leadership = replica.raft().leadership();
        if (!leadership.hasLeader()) {
            return CompletableFuture.failedFuture(EtcdError.NO_LEADER.exception());
        }
        CompletableFuture<byte[]> response = leadership.self()
                ? handle(request).orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                : replica.peers().call(leadership.leaderMemberId(), method, request, timeout);
        return response.exceptionally(failure -> {
            throw Status.UNAVAILABLE
                    .withDescription("no response from the standby's leader: " + failure)
                    .asRuntimeException();
        });
    }

    private CompletableFuture<byte[]> handle(byte[] request) {
        return CompletableFuture.completedFuture(request).thenCompose(handler);
    }

    static <T> T parse(Parser<T> parser, byte[] message) {
        try {
            return parser.parseFrom(message);
        } catch (InvalidProtocolBufferException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }
}
