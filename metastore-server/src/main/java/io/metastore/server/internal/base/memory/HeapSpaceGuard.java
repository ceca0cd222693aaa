package io.metastore.server.internal.base.memory;

import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects that the in-memory engine has filled its share of the heap. The member treats that like a full disk. Thread-safe. */
public final class HeapSpaceGuard {
    private static final Logger LOG = LoggerFactory.getLogger(HeapSpaceGuard.class);

    private final KvEngine engine;
    private final long maxBytes;
    private final AtomicBoolean wasFull = new AtomicBoolean();

    public HeapSpaceGuard(KvEngine engine, MemoryBudget budget) {
        this.engine = engine;
        this.maxBytes = budget.engineBytes();
    }

    /** Refuses to load more than the engine's share. The backup of a full member slightly exceeds that, and must still restore. */
    public static void requireFit(KvEngine engine, long shareBytes, String data) {
        if (engine instanceof MemoryEngine memory && memory.heapBytes() > shareBytes + shareBytes / 2) {
            throw new EngineException(data + " needs at least " + memory.heapBytes()
                    + " bytes, but the memory storage engine has " + shareBytes
                    + ": raise --memory-budget or the heap size, or use --storage-engine=rocksdb");
        }
    }

    /** Always false for an engine that stores its data on disk. */
    public boolean isFull() {
        boolean full = engine instanceof MemoryEngine memory && memory.heapBytes() >= maxBytes;
        if (wasFull.get() != full && wasFull.compareAndSet(!full, full) && full) {
            LOG.warn(
                    "the in-memory engine is full: delete keys and compact, or raise --memory-budget and the heap size limitBytes={}",
                    maxBytes);
        }
        return full;
    }

    /** The heap that the engine may use; unlimited for an engine on disk. */
    public long capacity() {
        return engine instanceof MemoryEngine ? maxBytes : Long.MAX_VALUE;
    }

    /** The fraction of the engine's heap that is used after a write of this size; 0 for an engine on disk. */
    public double level(long writeBytes) {
        return engine instanceof MemoryEngine memory ? (double) (memory.heapBytes() + writeBytes) / maxBytes : 0;
    }
}
