package io.metastore.bench.client.own;

import io.metastore.bench.client.KeyValueView;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A reusable view of an encoded mvccpb.KeyValue. */
final class EncodedKeyValue implements KeyValueView {
    private final ProtoCursor fields = new ProtoCursor();
    private int keyStart;
    private int keyEnd;
    private int valueStart;
    private int valueEnd;
    private long modRevision;
    private long version;

    /** Points this view at the current field of the cursor. */
    void read(ProtoCursor outer) {
        keyEnd = keyStart = valueEnd = valueStart = 0;
        modRevision = version = 0;
        fields.into(outer);
        while (fields.next()) {
            switch (fields.field()) {
                case 1 -> {
                    keyStart = fields.start();
                    keyEnd = keyStart + fields.length();
                }
                case 3 -> modRevision = fields.number();
                case 4 -> version = fields.number();
                case 5 -> {
                    valueStart = fields.start();
                    valueEnd = valueStart + fields.length();
                }
                default -> {}
            }
        }
    }

    @Override
    public byte[] key() {
        return Arrays.copyOfRange(fields.bytes(), keyStart, keyEnd);
    }

    @Override
    public long modRevision() {
        return modRevision;
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public boolean valueEquals(byte[] expected, int offset, int length) {
        return Arrays.equals(fields.bytes(), valueStart, valueEnd, expected, offset, offset + length);
    }

    @Override
    public int valuePrefix() {
        return valueEnd - valueStart < Integer.BYTES
                ? -1
                : ByteBuffer.wrap(fields.bytes()).getInt(valueStart);
    }
}
