package io.metastore.storage.watch;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the bytes of the responses that are queued for all watch streams of a member. Thread-safe. */
final class HeldBytes {
    private final long max;
    private final AtomicLong held = new AtomicLong();

    HeldBytes(long max) {
        this.max = max;
    }

    boolean hasCapacity() {
        return held.get() < max;
    }

    void add(long bytes) {
        held.addAndGet(bytes);
    }

    long get() {
        return held.get();
    }
}
