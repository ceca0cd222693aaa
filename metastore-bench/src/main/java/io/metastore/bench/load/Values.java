package io.metastore.bench.load;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;

/** Incompressible values of one length: slices of a pool of random bytes. Immutable. */
public final class Values {
    private static final int OFFSET_BITS = 20;

    /** Shared by all values of up to 64 KiB. */
    private static final byte[] SHARED_POOL = pool(1 << 16);

    private final int valueBytes;
    private final byte[] pool;

    public Values(int valueBytes) {
        if (valueBytes < 0 || valueBytes > 64 << 20) {
            throw new IllegalArgumentException("values must have 0 bytes to 64 MiB, not " + valueBytes + " bytes");
        }
        this.valueBytes = valueBytes;
        this.pool = (1 << OFFSET_BITS) + valueBytes <= SHARED_POOL.length ? SHARED_POOL : pool(valueBytes);
    }

    private static byte[] pool(int valueBytes) {
        byte[] pool = new byte[(1 << OFFSET_BITS) + valueBytes];
        new SplittableRandom(42).nextBytes(pool);
        return pool;
    }

    public int valueBytes() {
        return valueBytes;
    }

    public byte[] random() {
        return of(ThreadLocalRandom.current().nextInt(), 0);
    }

    /** Returns the value for one version of one key.  */
    public byte[] of(int key, long version) {
        int start = offset(key, version);
        return Arrays.copyOfRange(pool, start, start + valueBytes);
    }

    /** Fibonacci hashing keeps the slices of neighbouring keys apart, so that they do not compress together. */
    private static int offset(int key, long version) {
        return (int) ((((version << 32) + key) * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - OFFSET_BITS));
    }
}
