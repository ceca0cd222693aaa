package io.metastore.server.internal.member.startup;

import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.StorageConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.storage.engine.EngineConfig;

/** Combines the storage flags with RocksDB's share of the memory budget. */
final class EngineSettings {
    /** A flush and two compactions, so that level 0 does not wait for a long compaction of the last level. */
    private static final int MIN_JOBS = 3;

    private static final long MIB = 1 << 20;
    /** A compaction's buffers are outside the cache, so only a larger budget has headroom for more of them. */
    private static final long SHARE_PER_EXTRA_JOB = 16 * MIB;

    private static final int CORES_PER_JOB = 4;
    private static final int MAX_DEFAULT_JOBS = 8;
    private static final long MODEST_WRITE_BUFFER_BYTES = 88 * MIB;

    private EngineSettings() {}

    /** Returns RocksDB's configuration, or throws if a flag does not fit its share. */
    static EngineConfig of(ServerConfig config, long shareBytes) throws StartException {
        requireMebibyte(Flag.STORAGE_CACHE_BYTES, shareBytes);
        EngineConfig defaults = EngineConfig.ofNativeBytes(shareBytes);
        StorageConfig storage = config.storage();
        long writeBuffers = defaults.writeBufferBytes();
        if (storage.cacheBytes() == 0) {
            // Unlike the cache, write buffers fill up however little data there is.
            writeBuffers = Math.min(writeBuffers, Math.max(MODEST_WRITE_BUFFER_BYTES, shareBytes / 16));
        }
        if (storage.writeBufferBytes() > 0) {
            writeBuffers = storage.writeBufferBytes();
            requireMebibyte(Flag.STORAGE_WRITE_BUFFER_BYTES, writeBuffers);
            // Leave a quarter for the block cache: every write needs cached index and filter blocks.
            requireAtMost(Flag.STORAGE_WRITE_BUFFER_BYTES, writeBuffers, shareBytes / 4 * 3, shareBytes);
        }
        long maxJobs = defaults.backgroundJobs() + shareBytes / SHARE_PER_EXTRA_JOB;
        requireAtMost(Flag.STORAGE_BACKGROUND_JOBS, storage.backgroundJobs(), maxJobs, shareBytes);
        long jobsForCores = Math.min(MAX_DEFAULT_JOBS, MemoryBudget.of(config).cores() / CORES_PER_JOB);
        int jobs = storage.backgroundJobs() > 0
                ? storage.backgroundJobs()
                : (int) Math.max(defaults.backgroundJobs(), Math.min(maxJobs, Math.max(MIN_JOBS, jobsForCores)));
        return new EngineConfig(
                shareBytes,
                writeBuffers,
                defaults.blobBytes(),
                jobs,
                storage.compactionBytesPerSecond(),
                config.monitoring().extensiveMetrics());
    }

    private static void requireMebibyte(Flag flag, long bytes) throws StartException {
        if (bytes < MIB) {
            throw new StartException("--%s: %s is below the minimum of %s".formatted(flag.flagName(), bytes, MIB));
        }
    }

    private static void requireAtMost(Flag flag, long value, long max, long shareBytes) throws StartException {
        if (value > max) {
            throw new StartException("--" + flag.flagName() + ": " + value + " exceeds " + max
                    + ", the maximum for RocksDB's " + shareBytes
                    + " bytes of memory; lower it, or raise --memory-budget or --storage-cache-bytes");
        }
    }
}
