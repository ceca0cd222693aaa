package io.metastore.bench.client.http2;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A growable output buffer with the encodings that HTTP/2, HPACK and protobuf need. Not thread-safe. */
public final class ByteSink {
    private byte[] bytes;
    private int size;

    public ByteSink(int capacity) {
        bytes = new byte[capacity];
    }

    public int size() {
        return size;
    }

    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    byte[] array() {
        return bytes;
    }

    void clear() {
        size = 0;
    }

    void truncate(int newSize) {
        size = newSize;
    }

    /** Reserves bytes that are set later. */
    void skip(int count) {
        ensure(count);
        size += count;
    }

    public void put(int value) {
        ensure(1);
        bytes[size++] = (byte) value;
    }

    public void put(byte[] source, int offset, int length) {
        ensure(length);
        System.arraycopy(source, offset, bytes, size, length);
        size += length;
    }

    public void put(byte[] source) {
        put(source, 0, source.length);
    }

    void ascii(String text) {
        put(text.getBytes(StandardCharsets.US_ASCII));
    }

    void uint16(int value) {
        put(value >>> 8);
        put(value);
    }

    void uint32(int value) {
        ensure(Integer.BYTES);
        setUint32(size, value);
        size += Integer.BYTES;
    }

    void setUint32(int position, int value) {
        bytes[position] = (byte) (value >>> 24);
        bytes[position + 1] = (byte) (value >>> 16);
        bytes[position + 2] = (byte) (value >>> 8);
        bytes[position + 3] = (byte) value;
    }

    void set(int position, int value) {
        bytes[position] = (byte) value;
    }

    /** A protobuf varint; negative numbers take ten bytes, as an int64 does. */
    public void varint(long value) {
        ensure(10);
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            bytes[size++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[size++] = (byte) rest;
    }

    public void varintField(int field, long value) {
        varint((long) field << 3);
        varint(value);
    }

    public void bytesField(int field, byte[] source) {
        varint(((long) field << 3) | 2);
        varint(source.length);
        put(source);
    }

    /** Starts a nested message and returns the position to pass to {@link #endMessage}. */
    public int beginMessage(int field) {
        varint(((long) field << 3) | 2);
        return size;
    }

    /** Completes a nested message by inserting its length in front of it. */
    public void endMessage(int start) {
        int length = size - start;
        ensure(10);
        System.arraycopy(bytes, start, bytes, start + varintBytes(length), length);
        size = start;
        varint(length);
        size += length;
    }

    private static int varintBytes(long value) {
        return Math.max(1, (Long.SIZE - Long.numberOfLeadingZeros(value) + 6) / 7);
    }

    private void ensure(int more) {
        if (size + more > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + more));
        }
    }
}
