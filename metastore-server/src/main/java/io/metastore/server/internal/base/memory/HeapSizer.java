package io.metastore.server.internal.base.memory;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Keeps the heap at a multiple of the live data. The serial collector resizes it only in a full GC, and may not run one
 * before the heap reaches its maximum, so this class starts one in three cases:
 *
 * <ul>
 *   <li>The member has become busy. The young generation grows to half the size of the live data, plus as much again per
 *       core, because each core allocates and all wait for every young GC.
 *   <li>The old generation has doubled since the last full GC.
 *   <li>The load is light, and the heap has grown or the record cache has emptied.
 * </ul>
 *
 * <p>A full GC takes longer with more live data, so each one delays the next by a multiple of its pause. Not thread-safe.
 */
public final class HeapSizer {
    public static final Duration INTERVAL = Duration.ofMillis(250);

    /** A light load allocates at most this per tick: three collections per second of the smallest young generation. */
    private static final long LIGHT_BYTES_PER_TICK = 6L << 20;
    /** The young GCs for this many more bytes cost about twice as much as the full GC that grows the heap. */
    private static final long BUSY_BYTES = 448L << 20;

    private static final int SHRUNK_FREE_PERCENT = 10;
    private static final int LIGHT_FREE_PERCENT = 30;
    private static final int MAX_FREE_PERCENT = 95;
    private static final int OLD_GROWTH_FACTOR = 2;
    private static final long WORTH_RELEASING_BYTES = 16L << 20;

    /** Full GCs take at most 5 % of the time. */
    private static final int PAUSES_BETWEEN_COLLECTIONS = 20;
    /** Those that only release memory take 0.2 %, so that they stay out of the p99 latency. */
    private static final int PAUSES_BEFORE_SHRINKING = 500;

    /** The JVM's heap. */
    interface Heap {
        long committedBytes();

        long oldBytes();

        /** The bytes that young GCs have collected since the previous call. */
        long takeAllocatedBytes();

        boolean canGrowYoung();

        /** Sets the free share of the old generation after a full GC. The young generation gets half the old one's size. */
        void setFreePercent(int percent);

        /** Runs a full GC, and returns its pause. */
        Duration collect();
    }

    private final Heap heap;
    private final int busyFreePercent;
    private final BooleanSupplier largeRequest;
    private final LongSupplier unusedNative;
    private final Runnable releaseNative;

    /** A leaky bucket of allocated bytes. The member is busy from when it is full until it is empty. */
    private long backlog;

    private boolean busy;
    private boolean grown;
    private long liveBytes;
    private long shrunkBytes;
    private Duration pause = Duration.ZERO;
    private Duration sinceCollection = Duration.ZERO;

    HeapSizer(Heap heap, int cores, BooleanSupplier largeRequest, LongSupplier unusedNative, Runnable releaseNative) {
        this.heap = heap;
        this.busyFreePercent = Math.min(MAX_FREE_PERCENT, 100 * cores / (cores + 1));
        this.largeRequest = largeRequest;
        this.unusedNative = unusedNative;
        this.releaseNative = releaseNative;
        this.shrunkBytes = heap.committedBytes();
        this.liveBytes = heap.oldBytes();
    }

    /**
     * Returns the sizer of this process. Empty if an embedding program owns the heap, or the operator chose its size or collector.
     *
     * @param largeRequest whether a request that may need much of the heap is being applied
     * @param unusedNative the bytes of cache that deleted keys have left
     * @param releaseNative frees native memory when the load is over, before the full GC; must not block
     */
    public static Optional<HeapSizer> ofProcess(
            BooleanSupplier largeRequest, LongSupplier unusedNative, Runnable releaseNative) {
        int cores = Runtime.getRuntime().availableProcessors();
        return Boolean.getBoolean("metastore.heap.elastic")
                ? HotSpotHeap.ifSerial()
                        .map(heap -> new HeapSizer(heap, cores, largeRequest, unusedNative, releaseNative))
                : Optional.empty();
    }

    /** Call every {@link #INTERVAL}. */
    public void tick() {
        sinceCollection = sinceCollection.plus(INTERVAL);
        backlog = Math.clamp(backlog + heap.takeAllocatedBytes() - LIGHT_BYTES_PER_TICK, 0, BUSY_BYTES);
        long oldBytes = heap.oldBytes();
        liveBytes = Math.min(liveBytes, oldBytes); // the JVM runs full GCs too
        boolean hasGarbage = oldBytes > OLD_GROWTH_FACTOR * Math.max(liveBytes, WORTH_RELEASING_BYTES);
        // A full GC early in a load must grow the young generation, or it would promote much until the next one is
        // allowed.
        busy = backlog >= (hasGarbage ? BUSY_BYTES / 4 : BUSY_BYTES) || (busy && backlog > 0);
        if (largeRequest.getAsBoolean()) {
            // Its objects are live. If the JVM starts a full GC, let it grow the heap enough to avoid another.
            heap.setFreePercent(MAX_FREE_PERCENT);
            return;
        }
        heap.setFreePercent(busy ? busyFreePercent : LIGHT_FREE_PERCENT);
        boolean grows = busy && !grown && heap.canGrowYoung();
        if (backlog == 0
                && heap.committedBytes() + unusedNative.getAsLong() > shrunkBytes + WORTH_RELEASING_BYTES
                && hasWaited(PAUSES_BEFORE_SHRINKING)) {
            releaseNative.run();
            heap.setFreePercent(SHRUNK_FREE_PERCENT);
            collect();
            shrunkBytes = heap.committedBytes();
        } else if ((grows || hasGarbage) && hasWaited(PAUSES_BETWEEN_COLLECTIONS)) {
            collect();
        }
    }

    private boolean hasWaited(int pauses) {
        return sinceCollection.compareTo(pause.multipliedBy(pauses)) >= 0;
    }

    private void collect() {
        pause = heap.collect();
        sinceCollection = Duration.ZERO;
        liveBytes = heap.oldBytes();
        grown = busy;
    }
}
