package io.metastore.server.internal.base.memory;

import io.metastore.server.config.ServerConfig;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.watch.WatchConfig;

/**
 * The memory of one member, and the shares of its caches, queues and responses.
 *
 * <p>Members may have different budgets. A share therefore limits only what a member admits, caches or sends, never the
 * effect of a committed entry.
 *
 * @param heapBytes heap for caches, requests and responses
 * @param directBytes direct buffers, for network I/O
 * @param engineBytes RocksDB's native memory, or heap for the data of the in-memory engine
 */
public record MemoryBudget(long heapBytes, long directBytes, long engineBytes) {
    static final int HEAP_BYTES_PER_REQUEST_BYTE = 24;

    private static final long MIB = 1 << 20;
    private static final long SMALL_HEAP_BYTES = 128 * MIB;

    /** Returns the budget of a member in this JVM. */
    public static MemoryBudget of(ServerConfig config) {
        long heap = Runtime.getRuntime().maxMemory();
        long direct = Long.getLong("io.netty.maxDirectMemory", 0);
        MemoryBudget process = new MemoryBudget(
                heap,
                direct > 0 ? direct : heap,
                Long.getLong("metastore.native.bytes", EngineConfig.DEFAULT.nativeBytes()));
        return of(config, process);
    }

    /** @param process the limits of the whole JVM, which no member can exceed */
    static MemoryBudget of(ServerConfig config, MemoryBudget process) {
        long total = config.memoryBudgetBytes() > 0 ? config.memoryBudgetBytes() : Long.MAX_VALUE;
        long direct = Math.min(process.directBytes, total / 4);
        if (config.storage().engine() == ServerConfig.StorageEngine.MEMORY) {
            // Installing a snapshot holds the old and the new data at once.
            long heap = Math.min(process.heapBytes, total - total / 4);
            return new MemoryBudget(heap - heap / 3, direct, heap / 3);
        }
        long engine = config.storage().cacheBytes() > 0
                ? config.storage().cacheBytes()
                : Math.min(process.engineBytes, total / 4);
        return new MemoryBudget(Math.min(process.heapBytes, total / 2), direct, engine);
    }

    /** The record cache, the read indexes and the size limit of one read. */
    public MvccConfig store() {
        MvccConfig usual = MvccConfig.forHeap(heapBytes);
        long maxReadBytes =
                readThreads() == 1 ? Math.min(SMALL_HEAP_BYTES / 4, heapBytes * 3 / 8) : usual.maxReadBytes();
        return new MvccConfig(
                readThreads() == 1 ? usual.cacheBytes() / 2 : usual.cacheBytes(),
                usual.spillBytes(),
                maxReadBytes,
                usual.compactionBatch(),
                usual.compactionPause(),
                usual.hashedRecords(),
                usual.maxWholeBytes());
    }

    /** The cores that this budget can keep busy. Each needs threads, with their stacks, buffers and responses. */
    public int cores() {
        return cores(Runtime.getRuntime().availableProcessors());
    }

    int cores(int available) {
        return (int) Math.min(available, Math.max(2, heapBytes / (32 * MIB)));
    }

    /** Concurrent reads of the largest size. A small heap trades concurrency and cache for the size of that response. */
    public int readThreads() {
        return heapBytes < SMALL_HEAP_BYTES ? 1 : 2;
    }

    /** Log entries that are proposed but not applied. Each is held in several copies. */
    public long proposalBytes() {
        return Math.min(64 * MIB, heapBytes / 8);
    }

    /** Undelivered events are read from history again, so a large heap needs no larger queues. */
    public WatchConfig watches() {
        WatchConfig usual = WatchConfig.forHeap(heapBytes);
        return new WatchConfig(
                usual.maxWatches(),
                usual.maxWatcherBytes(),
                usual.maxStreamBytes(),
                Math.min(48 * MIB, heapBytes / 32),
                usual.maxReplyBytes(),
                (int) Math.min(usual.maxInboxBytes(), heapBytes / 32),
                usual.maxRecentBytes());
    }

    /** The capacity of the {@link MemoryAccount}. Its bytes may be on the heap or in direct buffers. */
    public long clientBytes() {
        return Math.min(heapBytes / 2, directBytes);
    }

    /** The largest request that can be received, replicated and applied. Every budget serves etcd's default. */
    public int maxRequestBytes() {
        return (int) Math.clamp(heapBytes / HEAP_BYTES_PER_REQUEST_BYTE, 2 * MIB, Integer.MAX_VALUE);
    }

    /** The default limit on client connections, whose state and first calls are outside the account. */
    public int maxConnections() {
        return Math.clamp(heapBytes / (32 << 10), 1024, Integer.MAX_VALUE);
    }

    /** Audit lines that wait for the disk. */
    public long auditBytes() {
        return Math.min(32 * MIB, heapBytes / 16);
    }
}
