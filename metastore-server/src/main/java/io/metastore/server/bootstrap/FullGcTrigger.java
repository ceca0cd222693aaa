package io.metastore.server.bootstrap;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Triggers a full GC before much garbage accumulates in the old generation. The JVM would wait until the heap reaches its
 * maximum, which is set high for single large requests. Until then the garbage occupies memory, and every young collection
 * promotes objects into pages that must first be faulted in.
 */
final class FullGcTrigger {
    /** The system property in which the launcher passes the target heap size in bytes. */
    static final String STEADY_BYTES = "metastore.heap.bytes";

    static final Duration EVERY = Duration.ofSeconds(1);

    private final long steadyBytes;
    private final LongSupplier used;
    private final BooleanSupplier largeRequest;
    private final Runnable collection;
    /** Bytes in use after the last collection. */
    private long live;

    private boolean grownBefore;

    FullGcTrigger(long steadyBytes, LongSupplier used, BooleanSupplier largeRequest, Runnable collection) {
        this.steadyBytes = steadyBytes;
        this.used = used;
        this.largeRequest = largeRequest;
        this.collection = collection;
    }

    /**
     * Returns the trigger for this process. Empty in an embedding program, which owns its heap, and when the launcher was
     * given a fixed heap size.
     *
     * @param largeRequest whether a request that may need much of the heap is in flight
     */
    static Optional<FullGcTrigger> ofServer(BooleanSupplier largeRequest) {
        long steadyBytes = Long.getLong(STEADY_BYTES, 0);
        if (steadyBytes <= 0) {
            return Optional.empty();
        }
        Runtime heap = Runtime.getRuntime();
        return Optional.of(
                new FullGcTrigger(steadyBytes, () -> heap.totalMemory() - heap.freeMemory(), largeRequest, System::gc));
    }

    /**
     * Called every {@link #EVERY}. Collects if, on two consecutive checks, the heap has grown by more than both the live set
     * and the target size. Pause time grows with the live set, so this never collects during a large request, and collects
     * less often as the live set grows.
     */
    void look() {
        long now = used.getAsLong();
        live = Math.min(live, now);
        boolean grown = now > live + Math.max(live, steadyBytes);
        if (grown && grownBefore && !largeRequest.getAsBoolean()) {
            collection.run();
            live = used.getAsLong();
            grown = false;
        }
        grownBefore = grown;
    }
}
