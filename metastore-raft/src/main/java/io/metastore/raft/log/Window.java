package io.metastore.raft.log;

import io.metastore.raft.EntryTooLarge;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A read-ahead buffer over a segment. Not thread-safe. */
final class Window {

    private ByteBuffer buffer;
    private @Nullable Segment segment;
    private long start;

    Window(int bytes) {
        buffer = ByteBuffer.allocateDirect(bytes).limit(0);
    }

    /**
     * Makes {@code length} bytes at {@code position} available, reading up to {@code bound}; they start at the returned
     * offset of {@link #buffer()}.
     */
    int load(Segment from, long position, int length, long bound) throws IOException {
        if (segment != from || position < start || position + length > start + buffer.limit()) {
            if (buffer.capacity() < length) {
                try {
                    buffer = ByteBuffer.allocateDirect(length);
                } catch (OutOfMemoryError limit) {
                    throw new EntryTooLarge(length);
                }
            }
            segment = null;
            buffer.clear().limit((int) Math.min(buffer.capacity(), bound - position));
            from.read(buffer, position);
            buffer.flip();
            segment = from;
            start = position;
        }
        return (int) (position - start);
    }

    ByteBuffer buffer() {
        return buffer;
    }

    /** Bytes that are available from {@code offset} on. */
    int available(int offset) {
        return buffer.limit() - offset;
    }
}
