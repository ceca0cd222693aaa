package io.metastore.embedded.internal.keys;

import com.google.protobuf.ByteString;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.TxnResult;
import io.metastore.embedded.internal.calls.Rpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Converts key-value operations to etcd requests, and their responses to results. */
public record KvCalls(Rpc rpc, Namespace namespace) {
    public static final long NO_LEASE = 0;

    /** Returns the same namespace with another view of the connection. */
    public KvCalls via(Rpc other) {
        return new KvCalls(other, namespace);
    }

    public CompletableFuture<Optional<KeyValue>> get(String key) {
        return rpc.call(KVGrpc.getRangeMethod(), namespace.single(key).range().build())
                .thenApply(namespace::first);
    }

    public CompletableFuture<Long> count(Query query) {
        RangeRequest request = namespace
                .select(query)
                .range()
                .setRevision(query.revision())
                .setSerializable(query.isSerializable())
                .setCountOnly(true)
                .build();
        return read(request).thenApply(response -> Math.min(response.getCount(), query.limit()));
    }

    CompletableFuture<RangeResponse> read(RangeRequest request) {
        List<RequestOp> parts = Ranges.split(request);
        return parts.size() == 1
                ? rpc.call(KVGrpc.getRangeMethod(), request)
                : rpc.call(
                                KVGrpc.getTxnMethod(),
                                TxnRequest.newBuilder().addAllSuccess(parts).build())
                        .thenApply(response -> Ranges.merge(request, response));
    }

    public CompletableFuture<Long> put(String key, byte[] value, long leaseId) {
        return rpc.call(
                        KVGrpc.getPutMethod(),
                        putRequest(key, value).setLease(leaseId).build())
                .thenApply(response -> response.getHeader().getRevision());
    }

    public CompletableFuture<Long> delete(Keys keys) {
        return rpc.call(KVGrpc.getDeleteRangeMethod(), keys.delete()).thenApply(DeleteRangeResponse::getDeleted);
    }

    /** Replaces the value of the condition's key if the condition is true. The key keeps its lease. */
    public CompletableFuture<Boolean> replaceIf(Condition condition, byte[] value) {
        TxnRequest request = TxnRequest.newBuilder()
                .addAllCompare(compares(condition))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(putRequest(condition.key(), value).setIgnoreLease(true)))
                .build();
        return rpc.call(KVGrpc.getTxnMethod(), request).thenApply(TxnResponse::getSucceeded);
    }

    public CompletableFuture<Void> compact(long revision) {
        if (revision <= 0) {
            throw new IllegalArgumentException("the revision must be positive: " + revision);
        }
        return rpc.call(
                        KVGrpc.getCompactMethod(),
                        CompactionRequest.newBuilder().setRevision(revision).build())
                .thenAccept(response -> {});
    }

    public CompletableFuture<TxnResult> commit(Txn txn) {
        return rpc.call(KVGrpc.getTxnMethod(), request(txn).build()).thenApply(response -> result(txn, response));
    }

    /** The alternative that was committed, by its position. */
    public record Choice(int index, TxnResult result) {}

    /** Commits the first alternative whose conditions are true, in one request. They must have no failure branch. */
    public CompletableFuture<Optional<Choice>> commitFirst(List<Txn> alternatives) {
        TxnRequest.Builder chain = request(alternatives.getLast());
        for (int i = alternatives.size() - 2; i >= 0; i--) {
            chain = request(alternatives.get(i))
                    .addFailure(RequestOp.newBuilder().setRequestTxn(chain.build()));
        }
        return rpc.call(KVGrpc.getTxnMethod(), chain.build()).thenApply(response -> {
            TxnResponse level = response;
            int index = 0;
            while (!level.getSucceeded()) {
                if (++index == alternatives.size()) {
                    return Optional.empty();
                }
                level = level.getResponses(0).getResponseTxn();
            }
            return Optional.of(new Choice(
                    index,
                    result(
                            alternatives.get(index),
                            level.toBuilder().setHeader(response.getHeader()).build())));
        });
    }

    public TxnRequest.Builder request(Txn txn) {
        TxnRequest.Builder request = TxnRequest.newBuilder();
        txn.conditions().forEach(condition -> request.addAllCompare(compares(condition)));
        txn.onSuccess().forEach(op -> request.addSuccess(operation(op)));
        txn.onFailure().forEach(op -> request.addFailure(operation(op)));
        return request;
    }

    private TxnResult result(Txn txn, TxnResponse response) {
        List<Op> branch = response.getSucceeded() ? txn.onSuccess() : txn.onFailure();
        Map<String, Optional<KeyValue>> reads = new HashMap<>();
        List<String> prefixes = new ArrayList<>();
        for (int i = 0; i < branch.size(); i++) {
            Op op = branch.get(i);
            if (op.kind() == Op.Kind.GET) {
                if (op.isPrefix()) {
                    prefixes.add(op.key());
                    reads.replaceAll((key, earlier) -> key.startsWith(op.key()) ? Optional.empty() : earlier);
                }
                reads.put(op.key(), Optional.empty());
                response.getResponses(i).getResponseRange().getKvsList().stream()
                        .filter(stored -> !Reserved.isMarker(stored.getKey()))
                        .map(namespace::decode)
                        .forEach(entry -> reads.put(entry.key(), Optional.of(entry)));
            }
        }
        return new TxnResult(
                response.getSucceeded(), response.getHeader().getRevision(), new TxnReads(reads, prefixes));
    }

    /** An empty range compares as an absent key. So the usually empty part after the reserved keys is tested only if that passes. */
    private List<Compare> compares(Condition condition) {
        List<Compare> parts = namespace.select(condition.keys()).withoutReserved().stream()
                .map(keys -> compare(condition, keys).build())
                .toList();
        return parts.size() == 1 || Ranges.holdsIfAbsent(parts.get(1)) ? parts : parts.subList(0, 1);
    }

    private static Compare.Builder compare(Condition condition, Keys keys) {
        Compare.Builder compare = Compare.newBuilder()
                .setKey(keys.start())
                .setRangeEnd(keys.end())
                .setResult(
                        switch (condition.relation()) {
                            case EQUAL -> Compare.CompareResult.EQUAL;
                            case LESS -> Compare.CompareResult.LESS;
                            case GREATER -> Compare.CompareResult.GREATER;
                        });
        return switch (condition.kind()) {
            case LEASE -> compare.setTarget(Compare.CompareTarget.LEASE).setLease(condition.leaseId());
            case EXISTS, VERSION ->
                compare.setTarget(Compare.CompareTarget.VERSION).setVersion(condition.version());
            case VALUE ->
                compare.setTarget(Compare.CompareTarget.VALUE).setValue(ByteString.copyFrom(condition.value()));
            case CREATE_REVISION ->
                compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(condition.revision());
            case MOD_REVISION -> compare.setTarget(Compare.CompareTarget.MOD).setModRevision(condition.revision());
        };
    }

    private RequestOp.Builder operation(Op op) {
        RequestOp.Builder request = RequestOp.newBuilder();
        return switch (op.kind()) {
            case GET ->
                request.setRequestRange(namespace
                        .select(op.isPrefix() ? Query.prefix(op.key()) : Query.key(op.key()))
                        .range());
            case PUT ->
                request.setRequestPut(
                        putRequest(op.key(), op.value()).setLease(op.leaseId()).setIgnoreLease(op.keepsLease()));
            case DELETE ->
                request.setRequestDeleteRange(namespace.single(op.key()).delete());
            case DELETE_PREFIX ->
                request.setRequestDeleteRange(namespace.prefix(op.key()).delete());
        };
    }

    private PutRequest.Builder putRequest(String key, byte[] value) {
        return PutRequest.newBuilder().setKey(namespace.encode(key)).setValue(ByteString.copyFrom(value));
    }
}
