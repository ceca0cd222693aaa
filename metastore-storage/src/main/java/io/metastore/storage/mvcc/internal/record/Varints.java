package io.metastore.storage.mvcc.internal.record;

/**
 * Protobuf varints in their shortest encoding.
 */
public final class Varints {
    public static final int MAX_BYTES = 10;

    private Varints() {}

    /**
     * The encoded length of {@code value}, by which to advance after {@link #get}.
     */
    public static int size(long value) {
        // Only the optimizing compiler counts leading zeros with one instruction.
        if (value >>> 14 == 0) {
            return value < 0x80 ? 1 : 2;
        }
        // 1 + floor(log128(value)), without a division: 9/64 is close enough to 1/7 for 64 bits.
        return (Long.SIZE * 9 + 64 - Long.numberOfLeadingZeros(value) * 9) >>> 6;
    }

    /**
     * Writes {@code value} and returns the position after it.
     */
    public static int put(byte[] target, int position, long value) {
        int at = position;
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            target[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        target[at++] = (byte) rest;
        return at;
    }

    public static long get(byte[] source, int position) {
        byte first = source[position];
        if (first >= 0) {
            return first;
        }
        long value = first & 0x7f;
        for (int i = 1; i < MAX_BYTES; i++) {
            byte next = source[position + i];
            value |= (next & 0x7fL) << (7 * i);
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalStateException("damaged record: unterminated varint");
    }
}
