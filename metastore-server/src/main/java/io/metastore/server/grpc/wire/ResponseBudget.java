package io.metastore.server.grpc.wire;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of outbound responses. A response is copied to the transport whole, however
 * slowly its client reads, so the total needs a bound. Large responses have a separate limit so
 * that they cannot starve the others. Thread-safe.
 */
public final class ResponseBudget {
    /**
     * Smaller responses are not counted.
     */
    public static final long LEAST_BYTES = 16 << 10;

    private static final long LARGE_BYTES = 1 << 20;

    private final long maxBytes;
    private final AtomicLong large = new AtomicLong();
    private final AtomicLong others = new AtomicLong();

    /**
     * @param maxBytes the limit for large responses; the others have a separate, equal limit
     */
    public ResponseBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    private AtomicLong heldBySuchAs(long bytes) {
        return bytes >= LARGE_BYTES ? large : others;
    }

    /**
     * Returns false if the budget is exhausted. An unused budget admits a response of any size.
     */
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
