package io.metastore.server.internal.replication.lease;

import io.metastore.api.EtcdError;
import io.metastore.api.peer.LeaseQuery;
import io.metastore.api.peer.LeaseTimes;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.server.internal.replication.LeaderCalls;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Routes renewals and TTL queries to the leader's keeper, local or remote (etcd: v3_server.go, LeaseRenew). */
public final class LeaderLeases implements LeaseAuthority {
    private static final Codec<LeaseQuery> QUERY = Codec.of(LeaseQuery.parser());
    private static final Codec<LeaseTimes> TIMES = Codec.of(LeaseTimes.parser());

    private final RaftNode raft;
    private final Duration timeout;
    private final LeaderCalls.Method<LeaseQuery, LeaseTimes> renewals;
    private final LeaderCalls.Method<LeaseQuery, LeaseTimes> queries;

    /**
     * @param timeout the request timeout
     */
    public LeaderLeases(LeaseKeeper keeper, Replica replica, Duration timeout) {
        this.raft = replica.raft();
        this.timeout = timeout;
        StateMachine state = replica.state();
        renewals = replica.leader()
                .register(
                        new PeerMethod<>("LeaseRenew", QUERY, TIMES),
                        query -> renewAsLeader(keeper, state, query.getId()));
        // The standby queries leases until it is promoted.
        queries = replica.leader()
                .register(
                        new PeerMethod<>("LeaseTimeToLive", QUERY, TIMES),
                        query -> keeper.timeToLive(query.getId())
                                .thenApply(time -> encodeUnless(FenceStatus.of(state) == FenceStatus.SEALED, time)));
    }

    /** Until a fence is sealed, a refused renewal still extends the lease, so that it survives an aborted promotion. */
    private static CompletableFuture<LeaseTimes> renewAsLeader(LeaseKeeper keeper, StateMachine state, long id) {
        if (FenceStatus.of(state) == FenceStatus.SEALED) {
            return CompletableFuture.failedFuture(EtcdError.FENCED.exception());
        }
        return keeper.renew(id)
                .thenApply(ttl -> encodeUnless(FenceStatus.of(state).isSuperseded(), new LeaseTime(ttl, 0)));
    }

    @Override
    public CompletableFuture<Long> renew(long id) {
        return call(renewals, id).thenApply(LeaseTime::ttlSeconds);
    }

    /** The attached keys are read on this member, which first has to apply everything that the leader had applied. */
    @Override
    public CompletableFuture<LeaseTime> timeToLive(long id) {
        return call(queries, id)
                .thenCompose(time -> ReadGate.passed(raft.reads()).thenApply(applied -> time));
    }

    private CompletableFuture<LeaseTime> call(LeaderCalls.Method<LeaseQuery, LeaseTimes> method, long id) {
        return method.call(LeaseQuery.newBuilder().setId(id).build(), timeout)
                .thenApply(times -> new LeaseTime(times.getTtlSeconds(), times.getGrantedSeconds()));
    }

    private static LeaseTimes encodeUnless(boolean fenced, LeaseTime time) {
        if (fenced) {
            throw EtcdError.FENCED.exception();
        }
        return LeaseTimes.newBuilder()
                .setTtlSeconds(time.ttlSeconds())
                .setGrantedSeconds(time.grantedSeconds())
                .build();
    }
}
