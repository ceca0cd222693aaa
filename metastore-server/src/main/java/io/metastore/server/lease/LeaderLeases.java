package io.metastore.server.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.metastore.api.peer.LeaseQuery;
import io.metastore.api.peer.LeaseTimes;
import io.metastore.raft.RaftNode;
import io.metastore.server.replication.LeaderCalls;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Routes renewals and TTL queries to the leader's keeper, local or remote (etcd: v3_server.go, LeaseRenew). */
public final class LeaderLeases implements LeaseAuthority {
    private final RaftNode raft;
    private final Duration timeout;
    private final LeaderCalls.Method renewals;
    private final LeaderCalls.Method queries;

    /**
     * @param timeout the request timeout
     */
    public LeaderLeases(LeaseKeeper keeper, RaftNode raft, LeaderCalls leader, Duration timeout) {
        this.raft = raft;
        this.timeout = timeout;
        renewals = leader.register(
                "LeaseRenew", query -> keeper.renew(idIn(query)).thenApply(ttl -> encode(new LeaseTime(ttl, 0))));
        queries = leader.register(
                "LeaseTimeToLive", query -> keeper.timeToLive(idIn(query)).thenApply(LeaderLeases::encode));
    }

    @Override
    public CompletableFuture<Long> renew(long id) {
        return call(renewals, id).thenApply(LeaseTime::ttlSeconds);
    }

    /** The attached keys are read on this member, which first has to apply everything that the leader had applied. */
    @Override
    public CompletableFuture<LeaseTime> timeToLive(long id) {
        return call(queries, id).thenCompose(time -> {
            CompletableFuture<LeaseTime> applied = new CompletableFuture<>();
            raft.reads().pass(() -> applied.complete(time), applied::completeExceptionally);
            return applied;
        });
    }

    private CompletableFuture<LeaseTime> call(LeaderCalls.Method method, long id) {
        return method.call(LeaseQuery.newBuilder().setId(id).build().toByteArray(), timeout)
                .thenApply(response -> {
                    LeaseTimes times = parse(LeaseTimes.parser(), response);
                    return new LeaseTime(times.getTtlSeconds(), times.getGrantedSeconds());
                });
    }

    private static long idIn(byte[] query) {
        return parse(LeaseQuery.parser(), query).getId();
    }

    private static byte[] encode(LeaseTime time) {
        return LeaseTimes.newBuilder()
                .setTtlSeconds(time.ttlSeconds())
                .setGrantedSeconds(time.grantedSeconds())
                .build()
                .toByteArray();
    }

    private static <T> T parse(Parser<T> parser, byte[] message) {
        try {
            return parser.parseFrom(message);
        } catch (InvalidProtocolBufferException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }
}
