package io.metastore.storage.state;

import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.DbSize;
import java.util.function.LongSupplier;

/**
 * The space quota. It is local configuration, so only the member that received a command checks it, before it proposes the
 * command. Writes in flight can therefore exceed it, and the next write raises the alarm. Thread-safe.
 */
public final class Quota {
    private static final long DEFAULT_BYTES = 2L << 30;

    /** Keeps the estimate for a nearly empty engine steady. */
    private static final double SAMPLE_BYTES = 64 << 10;

    private final DbSize size;
    private final long bytes;
    private final LongSupplier engineCapacity;

    /**
     * @param configuredBytes as in etcd's flag: 0 means 2 GiB, and a negative value means no limit
     */
    public Quota(DbSize size, long configuredBytes) {
        this(size, configuredBytes == 0 ? DEFAULT_BYTES : configuredBytes, () -> -1);
    }

    private Quota(DbSize size, long bytes, LongSupplier engineCapacity) {
        this.size = size;
        this.bytes = bytes;
        this.engineCapacity = engineCapacity;
    }

    /** Returns this quota with the heap limit of an in-memory engine, which {@link #reportedBytes} includes. */
    public Quota within(KvEngine engine, long maxHeapBytes) {
        if (!(engine instanceof MemoryEngine memory)) {
            return this;
        }
        return new Quota(size, bytes, () -> {
            double bytesPerHeapByte = (size.inUse() + SAMPLE_BYTES) / (memory.heapBytes() + SAMPLE_BYTES);
            return (long) (maxHeapBytes * Math.min(1, bytesPerHeapByte));
        });
    }

    /**
     * The database size at which writes stop; negative if there is no limit. An in-memory engine is limited by its heap, so
     * its capacity is estimated from the heap that the present data takes. The estimate converges as the engine fills.
     */
    public long reportedBytes() {
        long capacity = engineCapacity.getAsLong();
        return bytes < 0 || capacity < 0 ? Math.max(bytes, capacity) : Math.min(bytes, capacity);
    }

    /** The configured limit; negative if there is none. */
    public long bytes() {
        return bytes;
    }

    public boolean hasSpaceFor(Command command) {
        return bytes < 0 || hasSpaceFor(command.spaceCost());
    }

    private boolean hasSpaceFor(long cost) {
        return cost == 0 || size.allocated() + cost < bytes;
    }
}
