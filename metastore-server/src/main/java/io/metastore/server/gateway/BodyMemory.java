package io.metastore.server.gateway;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of partly received requests across all connections, because they may be large
 * and their senders slow. Thread-safe.
 */
final class BodyMemory {
    /** What is smaller is not counted. */
    private static final int LEAST_BYTES = 16 << 10;

    private final long maxBytes;
    private final AtomicLong taken = new AtomicLong();

    BodyMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Notes what a request takes now.
     *
     * @param before what was noted of it last
     * @return false if there is no room for it, and nothing was noted
     */
    boolean change(int before, int now) {
        long more = counted(now) - counted(before);
        if (more != 0 && taken.addAndGet(more) > maxBytes && more > 0) {
            taken.addAndGet(-more);
            return false;
        }
        return true;
    }

    private static long counted(int bytes) {
        return bytes < LEAST_BYTES ? 0 : bytes;
    }
}
