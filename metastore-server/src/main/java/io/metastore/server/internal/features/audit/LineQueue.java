package io.metastore.server.internal.features.audit;

import java.io.ByteArrayOutputStream;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** The lines that wait for the writer, bounded by the heap that they use. Thread-safe and lock-free. */
final class LineQueue {
    /** The array header, its padding and the queue's node. */
    static final int OVERHEAD_BYTES = 48;

    private final Queue<byte[]> lines = new ConcurrentLinkedQueue<>();
    private final AtomicLong usedBytes = new AtomicLong();
    private final long maxBytes;
    private final Runnable onHalfFull;

    LineQueue(long maxBytes, Runnable onHalfFull) {
        this.maxBytes = maxBytes;
        this.onHalfFull = onHalfFull;
    }

    /** Returns false if the line does not fit. */
    boolean offer(byte[] line) {
        long bytes = (long) line.length + OVERHEAD_BYTES;
        long before = usedBytes.getAndUpdate(used -> used + bytes > maxBytes ? used : used + bytes);
        if (before + bytes > maxBytes) {
            return false;
        }
        lines.add(line);
        if (before < maxBytes / 2 && before + bytes >= maxBytes / 2) {
            onHalfFull.run();
        }
        return true;
    }

    boolean isEmpty() {
        return lines.isEmpty();
    }

    /** Moves lines to an empty buffer until it has {@code bytes} or none is left. Returns their number. */
    int drainTo(ByteArrayOutputStream batch, int bytes) {
        int count = 0;
        for (byte[] line; batch.size() < bytes && (line = lines.poll()) != null; count++) {
            batch.writeBytes(line);
        }
        usedBytes.addAndGet(-(batch.size() + (long) count * OVERHEAD_BYTES));
        return count;
    }
}
