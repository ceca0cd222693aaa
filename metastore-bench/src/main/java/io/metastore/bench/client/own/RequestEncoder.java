package io.metastore.bench.client.own;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.WatchSpec;
import io.metastore.bench.client.http2.ByteSink;

/** Encodes requests as protobuf. Field numbers are those of etcd's rpc.proto. */
final class RequestEncoder {
    private RequestEncoder() {}

    static String path(Request request) {
        return switch (CallKind.of(request)) {
            case PUT -> "/etcdserverpb.KV/Put";
            case GET, RANGE -> "/etcdserverpb.KV/Range";
            case DELETE -> "/etcdserverpb.KV/DeleteRange";
            case TXN -> "/etcdserverpb.KV/Txn";
            case COMPACT -> "/etcdserverpb.KV/Compact";
            case GRANT -> "/etcdserverpb.Lease/LeaseGrant";
            case REVOKE -> "/etcdserverpb.Lease/LeaseRevoke";
            case OTHER -> request instanceof Request.Raw raw ? raw.path() : "/etcdserverpb.Lease/LeaseKeepAlive";
        };
    }

    static void encode(Request request, ByteSink out) {
        switch (request) {
            case Request.Range range -> range(range, out);
            case Request.Put put -> {
                out.bytesField(1, put.key());
                out.bytesField(2, put.value());
                number(3, put.lease(), out);
            }
            case Request.Txn txn -> {
                txn.compares().forEach(compare -> compare(compare, out));
                txn.success().forEach(operation -> operation(2, operation, out));
                txn.failure().forEach(operation -> operation(3, operation, out));
            }
            case Request.Delete delete -> keys(delete.key(), delete.end(), out);
            case Request.Compact compact -> {
                number(1, compact.revision(), out);
                number(2, compact.physical() ? 1 : 0, out);
            }
            case Request.Grant grant -> {
                number(1, grant.ttlSeconds(), out);
                number(2, grant.id(), out);
            }
            case Request.Revoke revoke -> number(1, revoke.id(), out);
            case Request.KeepAlive keepAlive -> number(1, keepAlive.id(), out);
            default -> out.put(((Request.Raw) request).message());
        }
    }

    static void createWatch(WatchSpec watch, int watchId, ByteSink out) {
        int start = out.beginMessage(1);
        keys(watch.key(), watch.end(), out);

        number(7, watchId, out);
        out.endMessage(start);
    }

    private static void range(Request.Range range, ByteSink out) {
        keys(range.key(), range.end(), out);
        number(3, range.limit(), out);
        number(8, range.keysOnly() ? 1 : 0, out);
    }

    private static void compare(Request.Compare compare, ByteSink out) {
        int start = out.beginMessage(1);
        out.bytesField(3, compare.key());
        // The version belongs to a oneof, so it is written even if it is 0.
        out.varintField(4, compare.version());
        out.endMessage(start);
    }

    private static void operation(int branch, Request request, ByteSink out) {
        int field = switch (CallKind.of(request)) {
            case GET, RANGE -> 1;
            case PUT -> 2;
            case DELETE -> 3;
            default -> throw new IllegalArgumentException("not a transaction operation: " + request);
        };
        int outer = out.beginMessage(branch);
        int inner = out.beginMessage(field);
        encode(request, out);
        out.endMessage(inner);
        out.endMessage(outer);
    }

    private static void keys(byte[] key, byte[] end, ByteSink out) {
        out.bytesField(1, key);
        if (end.length > 0) {
            out.bytesField(2, end);
        }
    }

    private static void number(int field, long value, ByteSink out) {
        if (value != 0) {
            out.varintField(field, value);
        }
    }
}
