package io.metastore.embedded.internal.keys;

import com.google.protobuf.ByteString;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RangeRequest;
import java.util.Comparator;
import java.util.List;

/** A key range in etcd's encoding. An empty {@code end} selects the single key {@code start}. */
public record Keys(ByteString start, ByteString end) {
    /** As a start, the lowest key; as an end, no upper bound. */
    public static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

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

    /** Whether the range contains the reserved keys, as one without an end does outside a namespace. */
    public boolean spansReserved() {
        Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
        return order.compare(start, Reserved.PREFIX) < 0
                && (end.equals(ZERO) || order.compare(end, Reserved.PREFIX_END) > 0);
    }

    /** Returns the range, or its parts before and after the reserved keys. Only binary keys are in the second part. */
    List<Keys> withoutReserved() {
        return spansReserved()
                ? List.of(new Keys(start, Reserved.PREFIX), new Keys(Reserved.PREFIX_END, end))
                : List.of(this);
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
