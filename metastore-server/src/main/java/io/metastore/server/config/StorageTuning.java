package io.metastore.server.config;

/**
 * RocksDB settings. The memory engine ignores them.
 *
 * @param writeBufferBytes the part of RocksDB's memory for write buffers; 0 derives it from the memory budget
 * @param backgroundJobs maximum concurrent flushes and compactions; 0 derives it from the cores
 * @param compactionBytesPerSecond limits the reads of compactions; 0 is unlimited
 */
public record StorageTuning(long writeBufferBytes, int backgroundJobs, long compactionBytesPerSecond) {
    /** RocksDB always allows one flush and one compaction. */
    private static final int MIN_JOBS = 2;

    static final StorageTuning DEFAULT = new StorageTuning(0, 0, 0);

    static StorageTuning from(TypedOptions typed) {
        return new StorageTuning(
                typed.between(Flag.STORAGE_WRITE_BUFFER_BYTES, 0, 256 << 20),
                typed.options().get(Flag.STORAGE_BACKGROUND_JOBS).equals("0")
                        ? 0
                        : (int) typed.between(Flag.STORAGE_BACKGROUND_JOBS, MIN_JOBS, 64),
                typed.between(Flag.STORAGE_COMPACTION_MEGABYTES, 0, 1 << 20) << 20);
    }
}
