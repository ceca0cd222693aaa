package io.metastore.bench.client.jetcd;

import io.etcd.jetcd.KeyValue;
import io.metastore.bench.client.KeyValueView;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A jetcd key-value. Reading its value copies the bytes, as it does in an application. */
record DecodedKeyValue(KeyValue kv) implements KeyValueView {
    @Override
    public byte[] key() {
        return kv.getKey().getBytes();
    }

    @Override
    public long modRevision() {
        return kv.getModRevision();
    }

    @Override
    public long version() {
        return kv.getVersion();
    }

    @Override
    public boolean valueEquals(byte[] expected, int offset, int length) {
        byte[] value = kv.getValue().getBytes();
        return Arrays.equals(value, 0, value.length, expected, offset, offset + length);
    }

    @Override
    public int valuePrefix() {
        return kv.getValue().size() < Integer.BYTES
                ? -1
                : ByteBuffer.wrap(kv.getValue().getBytes()).getInt();
    }
}
