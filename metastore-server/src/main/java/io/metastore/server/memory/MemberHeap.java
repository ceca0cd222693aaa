package io.metastore.server.memory;

import io.metastore.server.config.ServerConfig;

/**
 * The heap sizes that a member reports to its peers.
 *
 * @param workingBytes heap for caches, leases, requests and responses
 * @param dataBytes heap for the data of the in-memory engine; 0 for an engine on disk
 */
public record MemberHeap(long workingBytes, long dataBytes) {
    /** Stands for release a10d2fc2, which reports no sizes. */
    public static final MemberHeap OLD_RELEASE = new MemberHeap(0, 0);

    /** Returns the sizes of a member in this JVM. */
    public static MemberHeap of(ServerConfig config) {
        MemoryBudget budget = MemoryBudget.of(config);
        boolean inMemory = config.storageEngine() == ServerConfig.StorageEngine.MEMORY;
        return new MemberHeap(budget.heapBytes(), inMemory ? budget.engineBytes() : 0);
    }
}
