package io.metastore.storage.watch;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the bytes in all outboxes of the hub. Thread-safe.
 */
final class HeldBytes {
    private final long max;
    private final AtomicLong held = new AtomicLong();

    HeldBytes(long max) {
        this.max = max;
    }

    boolean hasRoom() {
        return held.get() < max;
    }

    void add(long bytes) {
        held.addAndGet(bytes);
    }

    long get() {
        return held.get();
    }
}
