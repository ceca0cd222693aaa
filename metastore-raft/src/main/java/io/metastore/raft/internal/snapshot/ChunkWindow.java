package io.metastore.raft.internal.snapshot;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the size and number of the chunks in flight. Both start small and grow only while responses are fast, because on a
 * slow or rate-limited link more requests would queue until they time out. Thread-safe.
 */
final class ChunkWindow {
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Far below the response timeout, and above the round trip of any usable link. */
    private static final long CHUNK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MIN_CHUNK_BYTES = 32 << 10;

    private final Semaphore permits = new Semaphore(1, true);
    private final int maxSize;
    private int size = 1;
    private int chunkBytes = MIN_CHUNK_BYTES;

    ChunkWindow(int maxSize) {
        this.maxSize = maxSize;
    }

    void acquire() throws InterruptedException {
        permits.acquire();
    }

    /** @param fullChunk false for a failure or a short response, whose latency says nothing about the bandwidth */
    synchronized void release(long latencyNanos, boolean fullChunk) {
        int before = size;
        if (latencyNanos > SLOW_NANOS) {
            size = Math.max(1, size - 1);
        } else if (fullChunk) {
            size = Math.min(maxSize, size + 1);
        }
        permits.release(1 + size - before);
    }

    synchronized int chunkBytes() {
        return chunkBytes;
    }

    /** Adapts the chunk size to the latency of one attempt, which returned no bytes if it failed. */
    synchronized void received(int bytes, long latencyNanos) {
        if (latencyNanos > 2 * CHUNK_NANOS) {
            chunkBytes = Math.max(MIN_CHUNK_BYTES, chunkBytes / 4);
        } else if (latencyNanos < CHUNK_NANOS) {
            chunkBytes = Math.max(chunkBytes, 2 * bytes);
        }
    }

    int available() {
        return permits.availablePermits();
    }
}
