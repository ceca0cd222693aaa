package io.metastore.storage.engine;

import java.util.Locale;

/**
 * The engine's native memory limits and disk settings.
 * <p>{@code nativeBytes} bounds cached blocks, their indexes and filters, cached blobs, and the
 * write buffers together; {@code writeBufferBytes} is the part of it for memtables. Values of
 * {@code blobBytes} and more are kept in blob files.
 *
 * @param compactionBytesPerSecond limits the reads of compactions; 0 is unlimited
 * @param countCacheLookups whether to count block cache hits and misses, which adds work to every read
 */
public record EngineConfig(
        long nativeBytes,
        long writeBufferBytes,
        int blobBytes,
        int backgroundJobs,
        long compactionBytesPerSecond,
        boolean countCacheLookups) {

    private static final long MEBIBYTE = 1 << 20;
    /**
     * Blob files spare compaction the rewriting of large values, but are several times slower to read than table files:
     * verifying their CRC-32C takes most of the time.
     */
    private static final int BLOB_BYTES = 128 << 10;

    public static final EngineConfig DEFAULT = ofNativeBytes(256 * MEBIBYTE);

    public EngineConfig {
        if (writeBufferBytes < MEBIBYTE || nativeBytes < writeBufferBytes) {
            throw new IllegalArgumentException(String.format(
                    Locale.ROOT,
                    "native memory %d bytes, of which write buffers %d: at least 1 MiB of buffers",
                    nativeBytes,
                    writeBufferBytes));
        }
        if (blobBytes < 1 || backgroundJobs < 1) {
            throw new IllegalArgumentException(String.format(
                    Locale.ROOT, "blob threshold %d, background jobs %d: must be positive", blobBytes, backgroundJobs));
        }
        if (compactionBytesPerSecond < 0) {
            throw new IllegalArgumentException("negative compaction rate: " + compactionBytesPerSecond);
        }
    }

    /** Creates a configuration without a compaction rate limit or cache counters. */
    public EngineConfig(long nativeBytes, long writeBufferBytes, int blobBytes, int backgroundJobs) {
        this(nativeBytes, writeBufferBytes, blobBytes, backgroundJobs, 0, false);
    }

    /** The share of {@code nativeBytes} that caches recently read values of at least {@code blobBytes}. */
    long blobCacheBytes() {
        return (nativeBytes - writeBufferBytes) / 4;
    }

    /** Splits a budget: half for writes, at most 256 MiB; the rest for reads. */
    public static EngineConfig ofNativeBytes(long nativeBytes) {
        long writeBuffers = Math.clamp(nativeBytes / 2, MEBIBYTE, 256 * MEBIBYTE);
        return new EngineConfig(nativeBytes, writeBuffers, BLOB_BYTES, 2);
    }
}
