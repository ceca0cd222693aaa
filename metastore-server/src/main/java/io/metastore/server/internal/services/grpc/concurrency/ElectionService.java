package io.metastore.server.internal.services.grpc.concurrency;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.CampaignResponse;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaderKey;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.LeaderResponse;
import io.metastore.api.rpc.ProclaimRequest;
import io.metastore.api.rpc.ProclaimResponse;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.ResignRequest;
import io.metastore.api.rpc.ResignResponse;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.server.internal.services.grpc.wire.ReservedReads;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.internal.services.grpc.wire.UnaryResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * v3electionpb.Election, built on local transactions and watches. Each candidate is a key, and the
 * oldest is the leader (etcd: etcdserver/api/v3election, client/v3/concurrency/election.go).
 */
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
    private final Channel member;
    private final WaitingCalls waiting;
    private final ResponseBudget budget;
    private final ScheduledExecutorService timer;

    public ElectionService(
            Channel member, WaitingCalls waiting, ScheduledExecutorService timer, ResponseBudget budget) {
        this.budget = budget;
        this.timer = timer;
        this.waiting = waiting;
        this.member = member;
    }

    @Override
    public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> client) {
        LocalClient self = LocalClient.ofCaller(member, timer);
        LockWaiter waiter = new LockWaiter(self, request.getName());
        waiting.run(
                waiter,
                client,
                () -> self.withLease(request.getLease(), lease -> campaign(self, waiter, request, lease)));
    }

    /**
     * The response header is from the creation of the candidate's key, not from the moment it wins.
     */
    private static CompletableFuture<CampaignResponse> campaign(
            LocalClient self, LockWaiter waiter, CampaignRequest request, long lease) {
        ByteString key = waiter.keyOf(lease);
        return self.enqueue(request.getName(), key, campaignTxn(key, request.getValue(), lease))
                .thenCompose(campaignResult -> {
                    LeaderKey.Builder candidate = LeaderKey.newBuilder()
                            .setName(request.getName())
                            .setKey(key)
                            .setLease(lease);
                    if (campaignResult.getSucceeded()) {
                        candidate.setRev(campaignResult.getHeader().getRevision());
                    } else {
                        candidate.setRev(existingCandidate(campaignResult).getCreateRevision());
                    }
                    LeaderKey leader = candidate.build();
                    CampaignResponse won = CampaignResponse.newBuilder()
                            .setHeader(campaignResult.getHeader())
                            .setLeader(leader)
                            .build();
                    // The key of an earlier call that has failed can be withdrawn just before this call rewrites it.
                    return revalue(self, campaignResult, leader, request.getValue())
                            .thenCompose(exists -> exists
                                    ? await(self, waiter, leader).thenApply(turn -> won)
                                    : campaign(self, waiter, request, lease));
                });
    }

    private static TxnRequest campaignTxn(ByteString key, ByteString value, long lease) {
        return TxnRequest.newBuilder()
                .addCompare(LocalClient.created(key, 0))
                .addSuccess(put(key, value, lease))
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .build();
    }

    private static KeyValue existingCandidate(TxnResponse campaignResult) {
        return campaignResult.getResponses(0).getResponseRange().getKvs(0);
    }

    /**
     * A candidate that campaigns again gets the new value. It rewrites a new key with the same value too; see {@link QueueKey}.
     * Completes with whether the key still exists.
     */
    private static CompletableFuture<Boolean> revalue(
            LocalClient self, TxnResponse campaignResult, LeaderKey leader, ByteString value) {
        if (campaignResult.getSucceeded()
                || (existingCandidate(campaignResult).getVersion() > 1
                        && existingCandidate(campaignResult).getValue().equals(value))) {
            return CompletableFuture.completedFuture(true);
        }
        return proclaim(self, leader, leader.getLease(), value)
                .thenApply(TxnResponse::getSucceeded)
                .exceptionallyCompose(failure -> self.cleanUp(keyOf(leader)::withdrawShared, failure));
    }

    /** Withdraws the candidate if the call fails, so that it does not block others. */
    private static CompletableFuture<Void> await(LocalClient self, LockWaiter waiter, LeaderKey leader) {
        QueueKey own = keyOf(leader);
        return waiter.awaitTurn(own)
                .exceptionallyCompose(failure -> self.withdraw(own, failure))
                .thenAccept(found -> {
                    if (!own.isIn(found)) {
                        throw EtcdError.ELECTION_NOT_LEADER.exception();
                    }
                });
    }

    private static QueueKey keyOf(LeaderKey leader) {
        return new QueueKey(leader.getName(), leader.getKey(), leader.getRev());
    }

    @Override
    public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> client) {
        if (!request.hasLeader()) {
            client.onError(EtcdError.LEADER_FIELD_MISSING.status().asRuntimeException());
            return;
        }
        LocalClient self = LocalClient.ofCaller(member, timer);
        self.leaseOrNew(request.getLeader().getLease())
                .thenCompose(lease -> proclaim(self, request.getLeader(), lease, request.getValue()))
                .thenApply(proclaimed -> {
                    if (!proclaimed.getSucceeded()) {
                        throw EtcdError.ELECTION_NOT_LEADER.exception();
                    }
                    return ProclaimResponse.newBuilder()
                            .setHeader(proclaimed.getHeader())
                            .build();
                })
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    private static CompletableFuture<TxnResponse> proclaim(
            LocalClient self, LeaderKey leader, long lease, ByteString value) {
        return self.txn(TxnRequest.newBuilder()
                .addCompare(LocalClient.created(leader.getKey(), leader.getRev()))
                .addSuccess(put(leader.getKey(), value, lease))
                .build());
    }

    @Override
    public void leader(LeaderRequest request, StreamObserver<LeaderResponse> client) {
        LocalClient self = LocalClient.ofCaller(member, timer);
        new ReservedReads(budget, timer).answer(client, () -> leader(self, request.getName()));
    }

    private static CompletableFuture<LeaderResponse> leader(LocalClient self, ByteString name) {
        return self.waiters(LockWaiter.first(name)).thenApply(found -> {
            if (found.getKvsCount() == 0) {
                throw EtcdError.ELECTION_NO_LEADER.exception();
            }
            return LeaderResponse.newBuilder()
                    .setHeader(found.getHeader())
                    .setKv(found.getKvs(0))
                    .build();
        });
    }

    @Override
    public void observe(LeaderRequest request, StreamObserver<LeaderResponse> client) {
        new ObserveStream(LocalClient.ofCaller(member, timer), budget, request.getName(), (ServerCallStreamObserver<
                                LeaderResponse>)
                        client)
                .start();
    }

    @Override
    public void resign(ResignRequest request, StreamObserver<ResignResponse> client) {
        if (!request.hasLeader()) {
            client.onError(EtcdError.LEADER_FIELD_MISSING.status().asRuntimeException());
            return;
        }
        LocalClient self = LocalClient.ofCaller(member, timer);
        self.leaseOrNew(request.getLeader().getLease())
                .thenCompose(lease -> self.txn(LocalClient.deleteIfCreatedAt(
                        request.getLeader().getKey(), request.getLeader().getRev())))
                .thenApply(resigned -> ResignResponse.newBuilder()
                        .setHeader(resigned.getHeader())
                        .build())
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    private static RequestOp put(ByteString key, ByteString value, long lease) {
        return RequestOp.newBuilder()
                .setRequestPut(
                        PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
                .build();
    }
}
