package io.metastore.bench.client;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;

/** The requests that the workloads and the micro-benchmarks share. */
public final class Requests {
    private Requests() {}

    public static ByteString key(String prefix, long number) {
        return ByteString.copyFromUtf8(prefix + number);
    }

    public static PutRequest put(ByteString key, ByteString value) {
        return PutRequest.newBuilder().setKey(key).setValue(value).build();
    }

    public static RangeRequest get(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    public static DeleteRangeRequest delete(ByteString key) {
        return DeleteRangeRequest.newBuilder().setKey(key).build();
    }

    /** The response follows the removal of the older revisions. */
    public static CompactionRequest compact(long revision) {
        return CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build();
    }

    /** Selects all keys with a prefix that ends in {@code /}. A limit of 0 means no limit. */
    public static RangeRequest directory(String prefix, long limit) {
        String end = prefix.substring(0, prefix.length() - 1) + (char) ('/' + 1);
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .setLimit(limit)
                .build();
    }

    /** Returns a transaction that puts the key if it is absent and reads it otherwise. */
    public static TxnRequest create(ByteString key, ByteString value) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.EQUAL)
                        .setVersion(0))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(key, value)))
                .addFailure(RequestOp.newBuilder().setRequestRange(get(key)))
                .build();
    }
}
