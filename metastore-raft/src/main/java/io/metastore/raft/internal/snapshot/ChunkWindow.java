package io.metastore.raft.internal.snapshot;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the chunk requests in flight. The limit starts at one and grows only while responses are fast, because on a
 * slow or rate-limited link more requests would queue until they time out. Thread-safe.
 */
final class ChunkWindow {
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Semaphore permits = new Semaphore(1, true);
    private final int maxSize;
    private int size = 1;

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

    int available() {
        return permits.availablePermits();
    }
}
