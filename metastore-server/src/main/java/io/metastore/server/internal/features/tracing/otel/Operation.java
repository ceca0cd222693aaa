package io.metastore.server.internal.features.tracing.otel;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor.MethodType;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchRequest;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The name and attributes of etcd's span for a request (etcd: server/etcdserver/v3_server.go, tracing.go and
 * api/v3rpc/watch.go). No other code copies a request's fields to a span, and this code reads no value or password.
 */
record Operation(String name, Attributes attributes) {
    /** A key can be as large as a request. */
    static final int MAX_KEY_BYTES = 256;

    private static final ByteString ALL_FOLLOWING = ByteString.copyFrom(new byte[1]);

    private Operation(String name, AttributesBuilder attributes) {
        this(name, attributes.build());
    }

    /** Returns null if etcd has no span for the request. */
    static @Nullable Operation of(@Nullable Object request, MethodType type) {
        return switch (request) {
            case RangeRequest range -> range(range, type);
            case PutRequest put -> new Operation("put", Attributes.builder().put("key", text(put.getKey())));
            case TxnRequest txn -> txn(txn);
            case DeleteRangeRequest delete ->
                new Operation("delete_range", interval(delete.getKey(), delete.getRangeEnd()));
            case CompactionRequest compact ->
                new Operation(
                        "compact",
                        Attributes.builder()
                                .put("is_physical", compact.getPhysical())
                                .put("rev", compact.getRevision()));
            case LeaseGrantRequest grant ->
                new Operation("lease_grant", lease(grant.getID()).put("ttl", grant.getTTL()));
            case LeaseRevokeRequest revoke -> new Operation("lease_revoke", lease(revoke.getID()));
            case LeaseKeepAliveRequest renew -> new Operation("lease_renew", lease(renew.getID()));
            case WatchRequest watch when watch.hasCreateRequest() -> watch(watch.getCreateRequest());
            case null, default -> null;
        };
    }

    private static Operation range(RangeRequest range, MethodType type) {
        AttributesBuilder attributes = interval(range.getKey(), range.getRangeEnd())
                .put("rev", range.getRevision())
                .put("limit", range.getLimit())
                .put("count_only", range.getCountOnly());
        return type == MethodType.UNARY
                ? new Operation("range", attributes.put("keys_only", range.getKeysOnly()))
                : new Operation("range_streaming", attributes);
    }

    private static AttributesBuilder interval(ByteString begin, ByteString end) {
        return Attributes.builder().put("range_begin", text(begin)).put("range_end", text(end));
    }

    private static AttributesBuilder lease(long id) {
        return Attributes.builder().put("id", id);
    }

    private static Operation watch(WatchCreateRequest watch) {
        return new Operation(
                "watch",
                Attributes.builder()
                        .put("key", text(watch.getKey()))
                        .put("range_end", watch.getRangeEnd().equals(ALL_FOLLOWING) ? "" : text(watch.getRangeEnd()))
                        .put("start_rev", watch.getStartRevision())
                        .put("progress_notify", watch.getProgressNotify())
                        .put("prev_kv", watch.getPrevKv())
                        .put("fragment", watch.getFragment()));
    }

    private static Operation txn(TxnRequest txn) {
        List<RequestOp> success = txn.getSuccessList();
        return new Operation(
                "txn",
                Attributes.builder()
                        .put(
                                "compare_first_key",
                                firstKey(txn.getCompareList().stream().map(Compare::getKey)))
                        .put("success_first_key", firstKey(success.stream().map(Operation::keyOf)))
                        .put("success_first_type", firstType(success))
                        .put("success_first_lease", firstLease(success))
                        .put("compare_len", txn.getCompareCount())
                        .put("success_len", txn.getSuccessCount())
                        .put("failure_len", txn.getFailureCount())
                        .put("read_only", onlyRanges(success) && onlyRanges(txn.getFailureList())));
    }

    private static String firstKey(Stream<ByteString> keys) {
        return keys.filter(key -> !key.isEmpty())
                .findFirst()
                .map(Operation::text)
                .orElse("");
    }

    private static ByteString keyOf(RequestOp operation) {
        return switch (operation.getRequestCase()) {
            case REQUEST_PUT -> operation.getRequestPut().getKey();
            case REQUEST_RANGE -> operation.getRequestRange().getKey();
            case REQUEST_DELETE_RANGE -> operation.getRequestDeleteRange().getKey();
            case REQUEST_TXN, REQUEST_NOT_SET -> ByteString.EMPTY;
        };
    }

    private static String firstType(List<RequestOp> operations) {
        return operations.stream()
                .map(Operation::typeOf)
                .filter(type -> !type.isEmpty())
                .findFirst()
                .orElse("");
    }

    private static String typeOf(RequestOp operation) {
        return switch (operation.getRequestCase()) {
            case REQUEST_PUT -> "put";
            case REQUEST_RANGE -> "range";
            case REQUEST_DELETE_RANGE -> "delete_range";
            case REQUEST_TXN -> "txn";
            case REQUEST_NOT_SET -> "";
        };
    }

    private static long firstLease(List<RequestOp> operations) {
        for (RequestOp operation : operations) {
            if (operation.hasRequestPut()) {
                return operation.getRequestPut().getLease();
            }
        }
        return -1;
    }

    private static boolean onlyRanges(List<RequestOp> operations) {
        return operations.stream().allMatch(RequestOp::hasRequestRange);
    }

    /** Copies the key, whose bytes share an array with the whole request. Invalid UTF-8 becomes U+FFFD. */
    private static String text(ByteString key) {
        return key.size() <= MAX_KEY_BYTES
                ? key.toStringUtf8()
                : key.substring(0, MAX_KEY_BYTES).toStringUtf8() + "...";
    }
}
