package io.metastore.server.internal.net.admission;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One connection's part of a share of the memory account. It can hold at most seven eighths of the share, so a client that leaks
 * calls leaves room for the others, also at its own address. Thread-safe.
 */
final class ConnectionShare {
    private final AddressShare share;
    private final Object address;
    private final AtomicLong held = new AtomicLong();

    ConnectionShare(AddressShare share, Object address) {
        this.share = share;
        this.address = address;
    }

    /** Reserves the bytes, or counts a refusal and returns false. */
    boolean tryAcquire(long bytes) {
        boolean acquired = acquireIfFree(bytes);
        if (!acquired) {
            refused();
        }
        return acquired;
    }

    void refused() {
        share.refused();
    }

    /** Like {@link #tryAcquire}, but counts no refusal. */
    boolean acquireIfFree(long bytes) {
        if (held.addAndGet(bytes) <= share.limit() - share.limit() / 8 && share.tryAcquire(address, bytes)) {
            return true;
        }
        held.addAndGet(-bytes);
        return false;
    }

    /** Reserves the bytes, whether or not they fit. */
    void charge(long bytes) {
        held.addAndGet(bytes);
        share.charge(address, bytes);
    }

    void release(long bytes) {
        held.addAndGet(-bytes);
        share.release(address, bytes);
    }

    long held() {
        return held.get();
    }
}
