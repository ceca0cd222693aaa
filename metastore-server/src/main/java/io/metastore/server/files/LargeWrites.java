package io.metastore.server.files;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Appends to a file what comes between two flushes. Where that is much, whole blocks of it go to the disk past the system's cache:
 * to find fresh room there and to copy to it costs a processor several times as much. What is before and behind them goes through
 * the cache, so no block is written twice; and so do blocks that are refused: by the file system, because others have just written to
 * the file too, or because the thread was interrupted.
 *
 * <p>One thread at a time.
 */
public final class LargeWrites extends OutputStream {
    /** That of nearly all file systems; those with larger ones refuse it. */
    private static final int BLOCK_BYTES = 4 << 10;

    private static final int MAX_BYTES = 4 << 20;
    /** With less there is little to gain: each write past the cache has a price of its own. */
    private static final int LEAST_BYTES = 256 << 10;

    private final OutputStream cached;
    private final FileChannel direct;
    /** Lies in blocks as the file does: what it holds begins, at its mark, as far into one as the file ends. */
    private final ByteBuffer gathered;

    private LargeWrites(OutputStream cached, FileChannel direct, ByteBuffer gathered) {
        this.cached = cached;
        this.direct = direct;
        this.gathered = gathered;
    }

    /** For one file after the other: memory outside the heap is given back late. */
    public static ByteBuffer newBuffer() {
        return ByteBuffer.allocateDirect(MAX_BYTES + BLOCK_BYTES - 1).alignedSlice(BLOCK_BYTES);
    }

    /**
     * Returns {@code cached} itself where there is no other way.
     *
     * @param cached appends to the file through the cache
     * @param gathered of {@link #newBuffer}, with nothing in it
     */
    static OutputStream to(Path file, OutputStream cached, ByteBuffer gathered) {
        try {
            // By its name: of any other use the compiler warns, and cannot be told not to.
            Object past = Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
            return past instanceof OpenOption option
                    ? new LargeWrites(cached, FileChannel.open(file, StandardOpenOption.APPEND, option), gathered)
                    : cached;
        } catch (IOException | ReflectiveOperationException | UnsupportedOperationException noSuchWay) {
            return cached;
        }
    }

    @Override
    public void write(int octet) throws IOException {
        write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
        int at = from;
        int end = from + length;
        while (at < end) {
            if (gathered.position() == 0) {
                gathered.position(endInBlock()).mark();
            }
            int part = Math.min(end - at, gathered.remaining());
            gathered.put(bytes, at, part);
            at += part;
            if (!gathered.hasRemaining()) {
                flush();
            }
        }
    }

    private int endInBlock() {
        try {
            return (int) (direct.size() % BLOCK_BYTES);
        } catch (IOException closed) { // by an interrupt: nothing will be written to it either
            return 0;
        }
    }

    /** If it fails, what was gathered is given up. */
    @Override
    public void flush() throws IOException {
        if (gathered.position() == 0) {
            return;
        }
        gathered.limit(gathered.position()).reset();
        try {
            if (gathered.remaining() >= LEAST_BYTES) {
                append(-gathered.position() & (BLOCK_BYTES - 1));
                appendBlocks();
            }
            append(gathered.remaining());
        } finally {
            gathered.clear();
        }
    }

    private void append(int length) throws IOException {
        byte[] bytes = new byte[length];
        gathered.get(bytes);
        cached.write(bytes);
    }

    /** As far as it goes. */
    private void appendBlocks() {
        int end = gathered.limit();
        gathered.limit(end & -BLOCK_BYTES);
        try {
            while (gathered.hasRemaining()) {
                direct.write(gathered);
            }
        } catch (IOException refused) {
            // The rest goes through the cache, which says so if the disk is full.
        }
        gathered.limit(end);
    }

    @Override
    public void close() throws IOException {
        try (cached;
                direct) {
            flush();
        }
    }
}
