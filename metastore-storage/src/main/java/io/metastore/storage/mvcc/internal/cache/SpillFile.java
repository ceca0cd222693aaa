package io.metastore.storage.mvcc.internal.cache;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An overflow file for a cache. A positional read from the page cache is one system call.
 * The file is unlinked, so it disappears however the process exits, and it is never fsynced.
 * Thread-safe.
 * <p>After an I/O error the file is disabled and the cache continues without it.
 */
final class SpillFile implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(SpillFile.class);
    private static final String NAME = "SPILL";
    private static final long MIN_BYTES = 64L << 20;
    /** The file uses at most the free disk space divided by this number. */
    private static final int SHARE_OF_FREE = 8;

    /** A slower read has waited for the disk or for a CPU. */
    private static final long SLOW_NANOS = 500_000;

    // The disk counts as slow only if more than one in this many reads is slow, because threads sometimes wait for a
    // CPU.
    private static final int POINTS = 64;
    private static final int SLOW_POINTS = 4 * POINTS;
    private static final int MAX_POINTS = 16 * POINTS;

    private final FileChannel channel;
    private final long capacity;
    private final AtomicLong corruptReads = new AtomicLong();
    // Rises by POINTS per slow read and falls by one per fast read. Updates are racy, so a few may be lost.
    private volatile int slowness;
    private volatile boolean disabled;

    SpillFile(FileChannel channel, long capacity) {
        this.channel = channel;
        this.capacity = capacity;
    }

    /**
     * Creates an empty file that grows up to {@code maxBytes}, or less if disk space is low.
     *
     * @return null if there is too little space or the file cannot be created
     */
    static @Nullable SpillFile open(Path directory, long maxBytes) {
        try {
            long capacity = Math.min(maxBytes, directory.toFile().getUsableSpace() / SHARE_OF_FREE);
            if (capacity < Math.min(MIN_BYTES, maxBytes) || maxBytes == 0) {
                return null;
            }
            Path file = directory.resolve(NAME);
            FileChannel channel = FileChannel.open(
                    file,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    // Unix unlinks the file at once; Windows deletes it with its last handle.
                    StandardOpenOption.DELETE_ON_CLOSE);
            return new SpillFile(channel, capacity);
        } catch (IOException failure) {
            log.warn("cannot create the cache spill file in {}", directory, failure);
            return null;
        }
    }

    long capacity() {
        return capacity;
    }

    /** Whether reads have lately waited for the disk. */
    boolean isSlow() {
        return slowness >= SLOW_POINTS;
    }

    /**
     * Reads into {@code target} from {@code position}, stopping at end of file. Returns how far it filled the array, or
     * -1 if the file is disabled.
     */
    int read(byte[] target, int from, int to, long position) {
        if (disabled) {
            return -1;
        }
        try {
            long begin = System.nanoTime();
            ByteBuffer buffer = ByteBuffer.wrap(target, from, to - from);
            int read = channel.read(buffer, position);
            while (read > 0 && buffer.hasRemaining()) {
                read = channel.read(buffer, position + buffer.position() - from);
            }
            recordReadLatency(System.nanoTime() - begin);
            return buffer.position() - from;
        } catch (IOException failure) {
            disable(failure);
            return -1;
        }
    }

    /** Returns whether the write succeeded. */
    boolean write(byte[] source, int length, long position) {
        if (disabled) {
            return false;
        }
        try {
            ByteBuffer buffer = ByteBuffer.wrap(source, 0, length);
            while (buffer.hasRemaining()) {
                channel.write(buffer, position + buffer.position());
            }
            return true;
        } catch (IOException failure) {
            disable(failure);
            return false;
        }
    }

    /** Logs the 1st, 2nd, 4th, 8th, ... failed checksum, so that a bad disk cannot flood the log. */
    void reportCorruption(long position) {
        long count = corruptReads.incrementAndGet();
        if (!disabled && Long.bitCount(count) == 1) {
            log.warn(
                    "corrupt record in the cache spill file, treated as a cache miss offset={} total={}",
                    position,
                    count);
        }
    }

    long corruptReads() {
        return corruptReads.get();
    }

    @Override
    public void close() {
        disabled = true;
        try {
            channel.close();
        } catch (IOException failure) {
            log.warn("failed to close the cache spill file", failure);
        }
    }

    private void recordReadLatency(long nanos) {
        int points = slowness;
        if (nanos > SLOW_NANOS) {
            slowness = Math.min(points + POINTS, MAX_POINTS);
        } else if (points > 0) {
            slowness = points - 1;
        }
    }

    private void disable(IOException failure) {
        if (!disabled) {
            disabled = true;
            log.warn("the cache spill file is disabled: reads of rarely used keys get slower", failure);
        }
    }
}
