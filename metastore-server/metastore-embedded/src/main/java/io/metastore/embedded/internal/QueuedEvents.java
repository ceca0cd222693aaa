package io.metastore.embedded.internal;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the bytes of the events that wait for watch listeners. Thread-safe. */
final class QueuedEvents {
    private static final long SOFT_LIMIT_BYTES = Runtime.getRuntime().maxMemory() / 16;
    private static final long HARD_LIMIT_BYTES = Runtime.getRuntime().maxMemory() / 4;

    private final AtomicLong queuedBytes = new AtomicLong();

    void add(long bytes) {
        queuedBytes.addAndGet(bytes);
    }

    /** Whether slow listeners must stop queueing events. */
    boolean isScarce() {
        return queuedBytes.get() >= SOFT_LIMIT_BYTES;
    }

    boolean isFull() {
        return queuedBytes.get() >= HARD_LIMIT_BYTES;
    }
}
