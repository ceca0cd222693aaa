package io.metastore.server.internal.net.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Writes frames in the order in which they were queued; those of one event loop iteration share a buffer and a system
 * call. A backlog stays on the heap, so a slow peer holds at most two chunks of direct memory. Thread-safe.
 */
final class FrameWriter {
    private static final int CHUNK_BYTES = 128 << 10;
    private static final int MAX_DEFERRED_BYTES = 16 * Frame.HEADER_BYTES;

    private final Channel channel;
    private final Executor loop;
    private final Runnable flush = this::flush;

    private volatile boolean checkedHeaders;

    // Guarded by this.
    private final Queue<byte[]> queue = new ArrayDeque<>();
    /** Bytes of the first array that are already written. */
    private int offset;

    private long queuedBytes;
    private boolean flushQueued;

    FrameWriter(Channel channel, Executor loop) {
        this.channel = channel;
        this.loop = loop;
    }

    /** Call after the handshake. */
    void checkHeaders() {
        checkedHeaders = true;
    }

    void send(Frame frame) {
        add(frame, false);
    }

    /** Lets a small frame wait for the next flush. */
    void defer(Frame frame) {
        add(frame, true);
    }

    private void add(Frame frame, boolean mayWait) {
        byte[] head = frame.head(checkedHeaders);
        synchronized (this) {
            queue.add(head);
            if (frame.body().length > 0) {
                queue.add(frame.body());
            }
            queuedBytes += head.length + frame.body().length;
            if (flushQueued || (mayWait && queuedBytes < MAX_DEFERRED_BYTES)) {
                return;
            }
            flushQueued = true;
        }
        loop.execute(flush);
    }

    synchronized long queuedBytes() {
        return queuedBytes;
    }

    /** Call when the channel's writability changes. */
    void resume() {
        if (channel.isWritable()) {
            loop.execute(flush);
        }
    }

    /** Writes one chunk, and leaves the rest to a later task so that other connections get a turn. Event loop only. */
    void flush() {
        try {
            writeChunk();
        } catch (OutOfMemoryError exhausted) {
            channel.pipeline().fireExceptionCaught(exhausted);
        }
    }

    private void writeChunk() {
        ByteBuf chunk;
        boolean more;
        synchronized (this) {
            flushQueued = false;
            if (queuedBytes == 0 || !channel.isWritable()) {
                return;
            }
            chunk = take((int) Math.min(CHUNK_BYTES, queuedBytes));
            more = queuedBytes > 0;
        }
        var _ = channel.writeAndFlush(chunk, channel.voidPromise());
        if (more) {
            resume();
        }
    }

    private ByteBuf take(int bytes) {
        ByteBuf chunk = channel.alloc().ioBuffer(bytes);
        for (int left = bytes; left > 0; ) {
            byte[] first = queue.element();
            int count = Math.min(left, first.length - offset);
            chunk.writeBytes(first, offset, count);
            left -= count;
            offset += count;
            if (offset == first.length) {
                queue.remove();
                offset = 0;
            }
        }
        queuedBytes -= bytes;
        return chunk;
    }
}
