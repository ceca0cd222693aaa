package io.metastore.embedded.internal.keys;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.metastore.embedded.client.KeyValue;
import java.util.Optional;

/** A view of etcd's KeyValue message. */
public record StoredKeyValue(io.metastore.api.rpc.KeyValue message) implements KeyValue {
    @Override
    public String key() {
        return message.getKey().toStringUtf8();
    }

    @Override
    public byte[] keyBytes() {
        return message.getKey().toByteArray();
    }

    @Override
    public String value() {
        return message.getValue().toStringUtf8();
    }

    @Override
    public byte[] valueBytes() {
        return message.getValue().toByteArray();
    }

    @Override
    public long createRevision() {
        return message.getCreateRevision();
    }

    @Override
    public long modRevision() {
        return message.getModRevision();
    }

    @Override
    public long version() {
        return message.getVersion();
    }

    @Override
    public long leaseId() {
        return message.getLease();
    }

    /** Returns the key in escapes if it is not UTF-8. {@link #key} then has replacement characters, and is not unique. */
    public static Optional<String> nameIfNotText(KeyValue entry) {
        ByteString key = ByteString.copyFrom(entry.keyBytes());
        return key.isValidUtf8() ? Optional.empty() : Optional.of(TextFormat.escapeBytes(key));
    }

    /** Omits the value, which may be large or secret. */
    @Override
    public String toString() {
        return key() + "@" + modRevision() + " (" + message.getValue().size() + " bytes)";
    }
}
