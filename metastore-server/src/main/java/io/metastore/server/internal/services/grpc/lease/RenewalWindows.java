package io.metastore.server.internal.services.grpc.lease;

import java.util.concurrent.Semaphore;

/**
 * Bounds the keep-alive requests that a member holds. Each stream may hold a few, and borrows the capacity for more, but never
 * more than it leaves to the others.
 */
public final class RenewalWindows {
    static final int GUARANTEED = 8;

    /** A request with its peer call and its futures. */
    private static final int REQUEST_BYTES = 1 << 10;

    /** Stays below the queues for authorizing renewals and for calling the leader, which reject when full. */
    private static final int MAX_SHARED = 8192;

    private final Semaphore shared;

    RenewalWindows(int capacity) {
        shared = new Semaphore(capacity);
    }

    public static RenewalWindows forHeap(long heapBytes) {
        return new RenewalWindows((int) Math.min(MAX_SHARED, heapBytes / 32 / REQUEST_BYTES));
    }

    Window open() {
        return new Window();
    }

    /** The capacity of one stream. Not thread-safe. */
    final class Window {
        private int borrowed;

        /** Returns whether the stream may hold this many requests. Shrinking always succeeds. */
        boolean tryResize(int requests) {
            int needed = Math.max(0, requests - GUARANTEED);
            if (needed < borrowed) {
                shared.release(borrowed - needed);
            } else if (needed > borrowed
                    && (needed > shared.availablePermits() || !shared.tryAcquire(needed - borrowed))) {
                return false;
            }
            borrowed = needed;
            return true;
        }
    }
}
