package io.metastore.server.config;

import io.metastore.server.config.ServerConfig.StorageEngine;

/**
 * The settings of the log and the storage engine. The memory engine ignores the last four.
 *
 * @param cacheBytes RocksDB's memory; 0 derives it from the memory budget
 * @param writeBufferBytes the part of RocksDB's memory for write buffers; 0 derives it from the memory budget
 * @param backgroundJobs maximum concurrent flushes and compactions; 0 derives it from the cores
 * @param compactionBytesPerSecond limits the reads of compactions; 0 is unlimited
 */
public record StorageConfig(
        StorageEngine engine,
        boolean fsync,
        long quotaBytes,
        long cacheBytes,
        long writeBufferBytes,
        int backgroundJobs,
        long compactionBytesPerSecond) {
    /** RocksDB always allows one flush and one compaction. */
    private static final int MIN_JOBS = 2;

    static StorageConfig from(TypedOptions typed) {
        long quota = typed.between(Flag.QUOTA_BACKEND_BYTES, Long.MIN_VALUE, Long.MAX_VALUE);
        return new StorageConfig(
                engine(typed),
                !typed.bool(Flag.UNSAFE_NO_FSYNC),
                quota == 0 ? ServerConfig.DEFAULT_QUOTA_BYTES : quota,
                typed.between(Flag.STORAGE_CACHE_BYTES, 0, Long.MAX_VALUE),
                typed.between(Flag.STORAGE_WRITE_BUFFER_BYTES, 0, 256 << 20),
                typed.options().get(Flag.STORAGE_BACKGROUND_JOBS).equals("0")
                        ? 0
                        : (int) typed.between(Flag.STORAGE_BACKGROUND_JOBS, MIN_JOBS, 64),
                typed.between(Flag.STORAGE_COMPACTION_MEGABYTES, 0, 1 << 20) << 20);
    }

    private static StorageEngine engine(TypedOptions typed) {
        String name = typed.options().get(Flag.STORAGE_ENGINE);
        return switch (name) {
            case "rocksdb" -> StorageEngine.ROCKSDB;
            case "memory" -> StorageEngine.MEMORY;
            default -> {
                typed.problems().add("--storage-engine: expected rocksdb or memory, found " + name);
                yield StorageEngine.ROCKSDB;
            }
        };
    }
}
