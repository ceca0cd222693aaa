package io.metastore.embedded.internal;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RangeRequest;

/** A key range in etcd's encoding. An empty {@code end} selects the single key {@code start}. */
record Keys(ByteString start, ByteString end) {
    /** As a start, the lowest key; as an end, no upper bound. */
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    static Keys single(String key) {
        return new Keys(encode(key), ByteString.EMPTY);
    }

    static Keys prefixOrAll(String prefix) {
        return prefix.isEmpty() ? new Keys(ZERO, ZERO) : prefix(prefix);
    }

    static Keys prefix(String prefix) {
        ByteString start = encode(prefix);
        byte[] end = start.toByteArray();
        end[end.length - 1]++; // cannot overflow: UTF-8 has no byte 0xff
        return new Keys(start, ByteString.copyFrom(end));
    }

    static ByteString encode(String key) {
        if (key.isEmpty()) {
            throw new IllegalArgumentException("the key or prefix is empty");
        }
        ByteString bytes = ByteString.copyFromUtf8(key);
        if (!bytes.toStringUtf8().equals(key)) {
            throw new IllegalArgumentException("the key has an unpaired surrogate, which UTF-8 cannot encode: " + key);
        }
        return bytes;
    }

    Keys after(ByteString key) {
        return new Keys(key.concat(ZERO), end);
    }

    RangeRequest.Builder range() {
        return RangeRequest.newBuilder().setKey(start).setRangeEnd(end);
    }

    DeleteRangeRequest delete() {
        return DeleteRangeRequest.newBuilder().setKey(start).setRangeEnd(end).build();
    }
}
