package io.metastore.storage.engine;

/** The values of {@link KvEngine#statistics}. Cumulative ones restart at 0 after a restore. */
public enum EngineStatistic {
    /** 1 while writes are delayed or stopped, otherwise 0. */
    WRITE_STALLED,
    /** Cumulative time that writes waited for flushes and compactions. */
    WRITE_STALL_SECONDS,
    PENDING_COMPACTION_BYTES,
    RUNNING_COMPACTIONS,
    /** The highest count among the buckets. */
    LEVEL0_FILES,
    /** Cumulative size of the written batches. */
    BATCH_BYTES,
    /** Cumulative output of flushes and compactions. */
    FILE_WRITTEN_BYTES,
    /** Table and blob files. */
    FILE_BYTES,
    WRITE_BUFFER_BYTES,
    /** Caches and write buffers together. */
    MEMORY_BYTES,
    MEMORY_LIMIT_BYTES,
    /** Cumulative; needs {@link EngineConfig#countCacheLookups}. */
    BLOCK_CACHE_HITS,
    /** Cumulative; needs {@link EngineConfig#countCacheLookups}. */
    BLOCK_CACHE_MISSES
}
