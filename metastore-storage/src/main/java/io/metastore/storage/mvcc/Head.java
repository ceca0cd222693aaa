package io.metastore.storage.mvcc;

import com.google.protobuf.ByteString;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import org.jspecify.annotations.Nullable;

/**
 * One version of a key: the fields of {@code mvccpb.KeyValue}. Immutable. It may hold only the metadata, and then loads
 * the value from history on demand.
 */
public final class Head {
    final KeyVersion stored;

    Head(KeyVersion stored) {
        this.stored = stored;
    }

    static @Nullable Head ofNullable(@Nullable KeyVersion stored) {
        return stored == null ? null : new Head(stored);
    }

    public Key key() {
        return stored.key();
    }

    public long createRevision() {
        return stored.createRevision();
    }

    public long modRevision() {
        return stored.modRevision();
    }

    public long version() {
        return stored.version();
    }

    public long lease() {
        return stored.lease();
    }

    /** The marshaled {@code mvccpb.KeyValue}. The array is shared and must not be modified. */
    public byte[] keyValue() {
        return stored.keyValue();
    }

    /** The value alone, as a view of the stored bytes. */
    public ByteString value() {
        return stored.value();
    }

    /** Compares the stored value with {@code that} as unsigned bytes. */
    public int compareValue(ByteString that) {
        return stored.compareValue(that);
    }

    @Override
    public String toString() {
        return stored.toString();
    }
}
