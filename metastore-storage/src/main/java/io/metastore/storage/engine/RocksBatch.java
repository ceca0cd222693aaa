package io.metastore.storage.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A batch in RocksDB's own serialized form, built on the heap: it crosses into native code once,
 * not once per operation.
 * <p>Format: sequence (8 bytes, zero), count (4, little-endian), then per operation a tag, the
 * column family, and the key and value with their lengths; numbers are varints.
 */
final class RocksBatch implements EngineBatch {
    private static final int HEADER_BYTES = 12;
    private static final int COUNT_OFFSET = 8;
    private static final byte TAG_DELETION = 4;
    private static final byte TAG_VALUE = 5;
    private static final int MAX_KEPT_BYTES = 4 << 20;
    /** A longer value stays in its own array until the batch is serialized, which saves one copy. */
    private static final int MAX_COPIED_BYTES = 64 << 10;

    private static final int MAX_BYTES = Integer.MAX_VALUE - 8;

    /**
     * The filled buffers and long values before {@code bytes}, so that a large batch is not copied each time it
     * grows.
     */
    private final List<byte[]> full = new ArrayList<>();

    private int fullBytes;
    private byte[] bytes = new byte[16 << 10];
    private int end = HEADER_BYTES;
    private int operations;
    private long longKeyBytes;

    @Override
    public void put(Bucket bucket, byte[] key, byte[] value) {
        begin(TAG_VALUE, bucket, key, value.length);
        number(value.length);
        append(value, value.length);
    }

    @Override
    public void put(Bucket bucket, byte[] key, byte[] head, int headLength, byte[] rest) {
        int length = headLength + rest.length;
        boolean isCopied = rest.length <= MAX_COPIED_BYTES;
        begin(TAG_VALUE, bucket, key, isCopied ? length : headLength);
        number(length);
        append(head, headLength);
        if (isCopied) {
            append(rest, rest.length);
        } else {
            requireRoom((long) end + rest.length + bytes.length);
            sealBuffer();
            full.add(rest);
            fullBytes += rest.length;
        }
    }

    @Override
    public void delete(Bucket bucket, byte[] key) {
        begin(TAG_DELETION, bucket, key, 0);
    }

    @Override
    public int operations() {
        return operations;
    }

    @Override
    public int bytes() {
        return fullBytes + end;
    }

    @Override
    public void clear() {
        if (bytes.length > MAX_KEPT_BYTES) {
            bytes = new byte[MAX_KEPT_BYTES];
        }
        full.clear();
        fullBytes = 0;
        end = HEADER_BYTES;
        operations = 0;
        longKeyBytes = 0;
    }

    /** The total length of the keys that concern {@link LongKeys}. */
    long longKeyBytes() {
        return longKeyBytes;
    }

    byte[] serialized() {
        byte[] whole = full.isEmpty() ? Arrays.copyOf(bytes, end) : joined();
        for (int i = 0; i < Integer.BYTES; i++) {
            whole[COUNT_OFFSET + i] = (byte) (operations >>> (8 * i));
        }
        return whole;
    }

    private byte[] joined() {
        byte[] whole = new byte[bytes()];
        int at = 0;
        for (byte[] part : full) {
            System.arraycopy(part, 0, whole, at, part.length);
            at += part.length;
        }
        System.arraycopy(bytes, 0, whole, at, end);
        return whole;
    }

    private void begin(byte tag, Bucket bucket, byte[] key, int valueLength) {
        ensure(key.length, valueLength);
        bytes[end++] = tag;
        number(bucket.id());
        number(key.length);
        append(key, key.length);
        operations++;
        if (key.length >= LongKeys.MIN_BYTES) {
            longKeyBytes += key.length;
        }
    }

    private void append(byte[] source, int length) {
        System.arraycopy(source, 0, bytes, end, length);
        end += length;
    }

    private void number(int value) {
        int rest = value;
        while ((rest & ~0x7f) != 0) {
            bytes[end++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[end++] = (byte) rest;
    }

    private void ensure(int keyLength, int valueLength) {
        long added = (long) keyLength + valueLength + 16;
        if (end + added <= bytes.length) {
            return;
        }
        if (bytes.length >= MAX_KEPT_BYTES) {
            sealBuffer();
        }
        long length = end + added <= bytes.length ? bytes.length : Math.max(end + added, 2L * bytes.length);
        requireRoom(length);
        if (length > bytes.length) {
            bytes = Arrays.copyOf(bytes, (int) length);
        }
    }

    private void sealBuffer() {
        full.add(Arrays.copyOf(bytes, end));
        fullBytes += end;
        end = 0;
    }

    private void requireRoom(long length) {
        if (fullBytes + length > MAX_BYTES) {
            throw new EngineException("a batch of more than 2 GiB");
        }
    }
}
