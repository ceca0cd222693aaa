package io.metastore.bench.jmh;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import java.nio.charset.StandardCharsets;

/** Requests that the member and store benchmarks share. */
final class Requests {
    /** The number of keys that are read. */
    static final int KEYS = 1_000;

    /** A value of 15 bytes. */
    static final ByteString VALUE = ByteString.copyFrom("benchmark-value", StandardCharsets.US_ASCII);

    private Requests() {}

    static ByteString key(String prefix, long number) {
        return ByteString.copyFromUtf8(prefix + number);
    }

    static PutRequest put(ByteString key, ByteString value) {
        return PutRequest.newBuilder().setKey(key).setValue(value).build();
    }

    static RangeRequest get(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    /** Selects all keys with a prefix that ends in {@code /}. A limit of 0 means no limit. */
    static RangeRequest directory(String prefix, long limit) {
        String end = prefix.substring(0, prefix.length() - 1) + (char) ('/' + 1);
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(end))
                .setLimit(limit)
                .build();
    }

    /** Returns a transaction that puts the key if it is absent and reads it otherwise. */
    static TxnRequest create(ByteString key, ByteString value) {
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
