package io.metastore.server.internal.features.standby.following;

import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A queue of watch responses that overflows from the heap to a temporary file. Thread-safe. */
final class EventBuffer implements AutoCloseable {
    private static final int MAX_HEAP_BYTES = 1 << 20;

    private final Path path;
    private final long maxFileBytes;
    private final Semaphore available = new Semaphore(0);

    // Guarded by this. The responses on the heap precede those in the file.
    private final Deque<byte[]> heap = new ArrayDeque<>();
    private long heapBytes;
    private @Nullable RandomAccessFile file;
    private long readOffset;
    private long writeOffset;
    private boolean closed;

    EventBuffer(Path path, long maxFileBytes) {
        this.path = path;
        this.maxFileBytes = maxFileBytes;
    }

    /** Returns false if the buffer is full or closed. */
    synchronized boolean offer(byte[] response) throws IOException {
        if (closed) {
            return false;
        }
        if (writeOffset == 0 && (heap.isEmpty() || heapBytes + response.length <= MAX_HEAP_BYTES)) {
            heap.add(response);
            heapBytes += response.length;
        } else if (writeOffset + response.length <= maxFileBytes) {
            RandomAccessFile out = fileAt(writeOffset);
            out.write(Ints.toByteArray(response.length));
            out.write(response);
            writeOffset += Integer.BYTES + (long) response.length;
        } else {
            return false;
        }
        available.release();
        return true;
    }

    /** Returns null if the buffer stays empty for this time. */
    byte @Nullable [] poll(Duration timeout) throws IOException {
        return Uninterruptibles.tryAcquireUninterruptibly(available, timeout.toNanos(), TimeUnit.NANOSECONDS)
                ? remove()
                : null;
    }

    boolean isEmpty() {
        return available.availablePermits() == 0;
    }

    private synchronized byte[] remove() throws IOException {
        if (!heap.isEmpty()) {
            heapBytes -= heap.element().length;
            return heap.remove();
        }
        RandomAccessFile in = fileAt(readOffset);
        byte[] length = new byte[Integer.BYTES];
        in.readFully(length);
        byte[] response = new byte[Ints.fromByteArray(length)];
        in.readFully(response);
        readOffset += Integer.BYTES + (long) response.length;
        if (readOffset == writeOffset) {
            readOffset = 0;
            writeOffset = 0;
            in.setLength(0);
        }
        return response;
    }

    private RandomAccessFile fileAt(long offset) throws IOException {
        if (file == null) {
            file = new RandomAccessFile(
                    Files.createFile(path, OwnerOnly.file(path)).toFile(), "rw");
        }
        file.seek(offset);
        return file;
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        if (file != null) {
            file.close();
            Files.deleteIfExists(path);
        }
    }
}
