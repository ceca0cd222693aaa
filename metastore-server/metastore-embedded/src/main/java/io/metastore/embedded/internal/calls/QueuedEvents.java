package io.metastore.embedded.internal.calls;

import java.util.concurrent.atomic.AtomicLong;

/** Counts the bytes of the events that wait for the listeners of all watches. Thread-safe. */
public final class QueuedEvents {
    private static final long SOFT_LIMIT_BYTES = Runtime.getRuntime().maxMemory() / 16;
    private static final long HARD_LIMIT_BYTES = Runtime.getRuntime().maxMemory() / 4;

    private final AtomicLong queuedBytes = new AtomicLong();

    public void add(long bytes) {
        queuedBytes.addAndGet(bytes);
    }

    /** Whether slow listeners must stop queueing events. */
    public boolean isScarce() {
        return queuedBytes.get() >= SOFT_LIMIT_BYTES;
    }

    public boolean isFull() {
        return queuedBytes.get() >= HARD_LIMIT_BYTES;
    }
}
