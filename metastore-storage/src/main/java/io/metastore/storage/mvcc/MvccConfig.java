package io.metastore.storage.mvcc;

import java.time.Duration;
import java.util.Locale;

/**
 * What the key space may use, and the pace of compaction.
 *
 * @param cacheBytes heap for the newest versions of recently used keys; the caches for range reads may use as much again
 * @param spillBytes disk for those that the cache has no room for
 * @param maxReadBytes heap for the keys and values that one read may hold, or the answer to one write
 * @param compactionBatch records that compaction erases before it pauses
 * @param compactionPause how long it pauses
 * @param hashedRecords a compaction of more records leaves out its hash
 * @param maxWholeBytes a longer KeyValue is stored once, in history, and each read of it looks twice
 */
public record MvccConfig(
        long cacheBytes,
        long spillBytes,
        long maxReadBytes,
        int compactionBatch,
        Duration compactionPause,
        long hashedRecords,
        int maxWholeBytes) {

    /** From here on the engine keeps values in files of their own, so that a range reads each by itself anyway. */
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
                    "cache %d bytes, file beside it %d bytes, reads %d bytes, compaction batch %d, pause %s, hashed records %d, whole up to %d bytes",
                    cacheBytes,
                    spillBytes,
                    maxReadBytes,
                    compactionBatch,
                    compactionPause,
                    hashedRecords,
                    maxWholeBytes));
        }
    }

    /** For a process whose heap can grow to so many bytes. */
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

    /** What answers may hold, wherever they are made or wait, of a heap that can grow to so many bytes. */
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
