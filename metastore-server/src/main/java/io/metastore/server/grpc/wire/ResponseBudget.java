package io.metastore.server.grpc.wire;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Memory for answers on their way out. An answer is copied to the transport as a whole, however slowly its client reads, so
 * what many clients may leave there must have a bound. Large ones have one of their own, so that they do not use up the room
 * of all others. Any thread.
 */
public final class ResponseBudget {
    /** What is smaller is not counted. */
    public static final long LEAST_BYTES = 16 << 10;

    private static final long LARGE_BYTES = 1 << 20;

    private final long maxBytes;
    private final AtomicLong large = new AtomicLong();
    private final AtomicLong others = new AtomicLong();

    /** @param maxBytes for large answers, and as much again for the others */
    public ResponseBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    private AtomicLong heldBySuchAs(long bytes) {
        return bytes >= LARGE_BYTES ? large : others;
    }

    /** False if too much is held already; the first is always let through. */
    public boolean take(long bytes) {
        AtomicLong held = heldBySuchAs(bytes);
        long before = held.get();
        while (before == 0 || before + bytes <= maxBytes) {
            if (held.compareAndSet(before, before + bytes)) {
                return true;
            }
            before = held.get();
        }
        return false;
    }

    public void give(long bytes) {
        heldBySuchAs(bytes).addAndGet(-bytes);
    }

    public long held() {
        return large.get() + others.get();
    }
}
