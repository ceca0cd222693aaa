package io.metastore.embedded.internal.keys;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RangeRequest;

/** A key range in etcd's encoding. An empty {@code end} selects the single key {@code start}. */
public record Keys(ByteString start, ByteString end) {
    /** As a start, the lowest key; as an end, no upper bound. */
    public static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    /**
     * Ends the range of every prefix. The client keeps its commit markers behind it, so that no read, watch, condition or
     * deletion of that prefix meets them. Text has no byte 0xff, and a binary UUID at most 16.
     */
    public static final ByteString RESERVED = ByteString.fromHex("ff".repeat(17));

    public static final ByteString MARKER_END =
            ByteString.fromHex("ff").concat(ByteString.copyFromUtf8("metastore-transact"));

    /** Reads and watches skip markers, which they meet if their prefix is shorter than that of the marker's user. */
    public static boolean isMarker(ByteString key) {
        return key.endsWith(MARKER_END);
    }

    public static ByteString encode(String key) {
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

    public RangeRequest.Builder range() {
        return RangeRequest.newBuilder().setKey(start).setRangeEnd(end);
    }

    /** The cheapest linearizable read that a reader of these keys is permitted. */
    public RangeRequest countFirst() {
        return RangeRequest.newBuilder().setKey(start).setCountOnly(true).build();
    }

    public DeleteRangeRequest delete() {
        return DeleteRangeRequest.newBuilder().setKey(start).setRangeEnd(end).build();
    }
}
