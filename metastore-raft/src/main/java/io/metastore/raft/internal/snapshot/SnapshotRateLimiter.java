package io.metastore.raft.internal.snapshot;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the total rate of outgoing snapshots, so that a recovering follower does not starve writes of disk and network
 * bandwidth. Thread-safe.
 */
public final class SnapshotRateLimiter {

    /** Returned instead of a delay when the queue is full. */
    public static final long FULL = -1;

    private static final double NANOS_PER_SECOND = 1e9;
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final long bytesPerSecond;
    private final LongSupplier nanoTime;
    private boolean sent;
    private long lastNanos;
    private boolean started;
    private long nextNanos;

    /** @param bytesPerSecond 0 for no limit */
    public SnapshotRateLimiter(long bytesPerSecond, LongSupplier nanoTime) {
        this.bytesPerSecond = bytesPerSecond;
        this.nanoTime = nanoTime;
    }

    /**
     * Reserves bandwidth for {@code bytes} and returns the delay in nanoseconds. Returns {@link #FULL} without
     * reserving if the request would time out, because queued chunks hold memory.
     */
    public synchronized long reserve(long bytes) {
        long now = nanoTime.getAsLong();
        lastNanos = now;
        sent = true;
        if (bytesPerSecond == 0) {
            return 0;
        }
        long start = started && nextNanos - now > 0 ? nextNanos : now;
        if (start - now > MAX_WAIT_NANOS) {
            return FULL;
        }
        started = true;
        nextNanos = start + (long) (bytes * NANOS_PER_SECOND / bytesPerSecond);
        return start - now;
    }

    /** Whether a member is being sent a snapshot, or was a moment ago. */
    public synchronized boolean isSending() {
        return sent && nanoTime.getAsLong() - lastNanos < RECENT_NANOS;
    }
}
