package io.metastore.storage.mvcc.internal.compaction;

import java.util.zip.CRC32C;

/** The CRC-32C of one part of a stream. Parts can be computed in any order and joined afterwards. Not thread-safe. */
final class CrcPart {
    /** Castagnoli's polynomial. As in the CRC itself, the highest bit is the coefficient of x^0. */
    private static final int POLYNOMIAL = 0x82F63B78;

    private static final int X_TO_THE_8 = 1 << 23;
    private static final int SHORT_BYTES = 256;

    private final CRC32C crc = new CRC32C();
    /** Collects short inputs, because the CRC is several times faster per byte on long ones. */
    private final byte[] pending = new byte[4 << 10];

    private int pendingBytes;
    private long length;

    void update(byte[] bytes) {
        update(bytes, 0, bytes.length);
    }

    void update(byte[] bytes, int offset, int count) {
        length += count;
        if (count > SHORT_BYTES || pendingBytes + count > pending.length) {
            flush();
            crc.update(bytes, offset, count);
        } else {
            System.arraycopy(bytes, offset, pending, pendingBytes, count);
            pendingBytes += count;
        }
    }

    private void flush() {
        crc.update(pending, 0, pendingBytes);
        pendingBytes = 0;
    }

    /** The CRC of a stream with the CRC {@code before}, followed by this part: {@code before * x^(8 * length) + crc}. */
    int after(int before) {
        flush();
        int shifted = before;
        int power = X_TO_THE_8;
        for (long left = length; left != 0; left >>>= 1) {
            if ((left & 1) != 0) {
                shifted = multiply(shifted, power);
            }
            power = multiply(power, power);
        }
        return shifted ^ (int) crc.getValue();
    }

    private static int multiply(int a, int b) {
        int product = 0;
        int term = b;
        for (int bits = a; bits != 0; bits <<= 1) {
            if (bits < 0) {
                product ^= term;
            }
            term = (term >>> 1) ^ ((term & 1) == 0 ? 0 : POLYNOMIAL);
        }
        return product;
    }
}
