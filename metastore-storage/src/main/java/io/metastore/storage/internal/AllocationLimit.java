package io.metastore.storage.internal;

import java.io.IOException;

/** Bounds what a length field in a file can make a reader allocate, because one damaged field could exhaust the heap. */
public final class AllocationLimit {
    /** Leaves room for the copies that parsing makes. It is three times the largest request that the same heap admits. */
    public static final int BYTES = (int) Math.min(Runtime.getRuntime().maxMemory() / 8, Integer.MAX_VALUE - 8);

    private AllocationLimit() {}

    /** Returns the length of a part, if it may be read into memory. */
    public static int checked(long bytes, Object part) throws IOException {
        if (bytes < 0 || bytes > BYTES) {
            throw new IOException(refusal(bytes, part));
        }
        return (int) bytes;
    }

    public static String refusal(long bytes, Object part) {
        return part + " needs " + Long.toUnsignedString(bytes) + " bytes, but the limit is " + BYTES
                + ": the file is corrupt, or needs a larger memory budget";
    }
}
