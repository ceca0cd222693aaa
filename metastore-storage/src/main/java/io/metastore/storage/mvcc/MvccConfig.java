package io.metastore.storage.mvcc;

import java.time.Duration;
import java.util.Locale;

/**
 * Resource limits and compaction pacing of the MVCC store.
 * @param cacheBytes heap for the newest versions of recently used keys; the caches for range reads
 * may use as much again
 * @param spillBytes disk space for records evicted from that cache
 * @param maxReadBytes heap for the keys and values of one read, or of one write's response
 * @param compactionBatch records that compaction erases between pauses
 * @param compactionPause the length of a pause
 * @param hashedRecords a compaction of more records skips its hash
 * @param maxWholeBytes a larger KeyValue is stored only in history, so reading it takes two lookups; once the store
 * exceeds {@code cacheBytes}, that applies to all but tiny ones
 */
public record MvccConfig(
        long cacheBytes,
        long spillBytes,
        long maxReadBytes,
        int compactionBatch,
        Duration compactionPause,
        long hashedRecords,
        int maxWholeBytes) {

    /** Above this size, writing a value twice costs more than a second lookup per read. */
    static final int MAX_WHOLE_BYTES = 4 << 10;

    private static final long MAX_CACHE_BYTES = 192L << 20;
    /** Enough for twenty million records of two hundred bytes. */
    private static final long SPILL_BYTES = 4L << 30;

    public static final MvccConfig DEFAULT = forHeap(512L << 20);

    public MvccConfig {
        if (cacheBytes < 0
                || spillBytes < 0
                || maxReadBytes < 1
                || compactionBatch < 1
                || compactionPause.isNegative()
                || hashedRecords < 0
                || maxWholeBytes < 0) {
            throw new IllegalArgumentException(String.format(
                    Locale.ROOT,
                    "cache %d bytes, spill file %d bytes, reads %d bytes, compaction batch %d, "
                            + "pause %s, hashed records %d, whole up to %d bytes",
                    cacheBytes,
                    spillBytes,
                    maxReadBytes,
                    compactionBatch,
                    compactionPause,
                    hashedRecords,
                    maxWholeBytes));
        }
    }

    /**
     * The defaults for a given maximum heap size.
     */
    public static MvccConfig forHeap(long maxBytes) {
        return new MvccConfig(
                Math.min(maxBytes / 8, MAX_CACHE_BYTES),
                SPILL_BYTES,
                Math.min(answerBytes(maxBytes), ResponseBody.MAX_BYTES),
                1000,
                Duration.ofMillis(2),
                1_000_000,
                MAX_WHOLE_BYTES);
    }

    /**
     * The memory limit for responses, whether being built or queued, for a given maximum heap size.
     */
    public static long answerBytes(long maxBytes) {
        return maxBytes / 4;
    }

    public MvccConfig withCache(long newCacheBytes, long newSpillBytes) {
        return new MvccConfig(
                newCacheBytes,
                newSpillBytes,
                maxReadBytes,
                compactionBatch,
                compactionPause,
                hashedRecords,
                maxWholeBytes);
    }

    public MvccConfig withCompaction(int batch, Duration pause) {
        return new MvccConfig(cacheBytes, spillBytes, maxReadBytes, batch, pause, hashedRecords, maxWholeBytes);
    }

    MvccConfig withMaxWholeBytes(int bytes) {
        return new MvccConfig(
                cacheBytes, spillBytes, maxReadBytes, compactionBatch, compactionPause, hashedRecords, bytes);
    }
}
