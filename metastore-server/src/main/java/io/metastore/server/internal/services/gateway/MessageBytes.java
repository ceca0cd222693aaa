package io.metastore.server.internal.services.gateway;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes a protobuf message field by field, in one array. Past its limit a message is only measured, so that the error can
 * state its size.
 */
final class MessageBytes {
    private final int maxBytes;
    private byte[] bytes;
    private long size;

    MessageBytes(int expectedBytes, int maxBytes) {
        this.maxBytes = maxBytes;
        this.bytes = new byte[Math.min(expectedBytes, maxBytes)];
    }

    long size() {
        return size;
    }

    /** Requires a size within the limit. */
    byte[] toArray() {
        return Arrays.copyOf(bytes, (int) size);
    }

    void number(int field, long value) {
        varint(field << 3 | WireFormat.WIRETYPE_VARINT);
        varint(value);
    }

    void bytes(int field, ByteBuffer value) {
        varint(field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
        int length = value.remaining();
        varint(length);
        if (grow(length)) {
            value.get(bytes, (int) size - length, length);
        }
    }

    /** Starts a nested message or a packed list, and returns the argument for {@link #close}. */
    long open(int field) {
        varint(field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
        return size;
    }

    /** Inserts the length in front of everything since {@link #open}. */
    void close(long start) {
        long length = size - start;
        int lengthBytes = CodedOutputStream.computeUInt64SizeNoTag(length);
        if (grow(lengthBytes)) {
            System.arraycopy(bytes, (int) start, bytes, (int) start + lengthBytes, (int) length);
            putVarint((int) start, length);
        }
    }

    void varint(long value) {
        int length = CodedOutputStream.computeUInt64SizeNoTag(value);
        if (grow(length)) {
            putVarint((int) size - length, value);
        }
    }

    private void putVarint(int start, long value) {
        int at = start;
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            bytes[at++] = (byte) (rest | 0x80);
        }
        bytes[at] = (byte) rest;
    }

    /** Returns whether the message is still within its limit. */
    private boolean grow(int more) {
        size += more;
        if (size > bytes.length && size <= maxBytes) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(maxBytes, 2 * size));
        }
        return size <= maxBytes;
    }
}
