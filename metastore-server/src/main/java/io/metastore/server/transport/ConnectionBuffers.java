package io.metastore.server.transport;

import io.grpc.Attributes;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.Channel;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The allocator of one connection. Buffers come from the one that the connection had before, and one of them can be made
 * larger than it is asked for: gRPC asks for exactly what a message takes, and leaves no room for others behind it.
 *
 * <p>Short messages and what surrounds them are on the heap. {@link WriteCoalescingHandler} copies them soon after, and such garbage
 * costs less than taking some bytes from a pool and giving them back. Those for a client that does not read stay, though.
 * Beyond some of them, messages are outside the heap, where a call that finds no room ends alone.
 */
public final class ConnectionBuffers extends AbstractByteBufAllocator {
    /** In the attributes of calls that came over a socket. */
    public static final Attributes.Key<ConnectionBuffers> OF_CONNECTION = Attributes.Key.create("metastore-buffers");

    /** Most header blocks are shorter; one that is not grows. */
    private static final int HEADER_BLOCK_BYTES = 64;
    /** Of the short messages that have yet to leave, so much is on the heap: mostly all that one turn answers. */
    static final int MAX_SHORT_BYTES = 128 << 10;

    private final ByteBufAllocator buffers;
    private final AtomicInteger shortBytes = new AtomicInteger();
    /** Any thread may see it, also when it is over; only its owner makes use of it. */
    private @Nullable Room next;

    /** A buffer that is to be larger than it is asked for. Belongs to the thread that wants it. */
    public static final class Room {
        private final Thread owner = Thread.currentThread();
        private final int askedBytes;
        private final int bytes;
        private @Nullable ByteBuf buffer;

        private Room(int askedBytes, int bytes) {
            this.askedBytes = askedBytes;
            this.bytes = bytes;
        }

        /** The buffer, which belongs to whoever asked for it; null if nobody has. */
        public @Nullable ByteBuf buffer() {
            return buffer;
        }

        private boolean isFor(int initialCapacity, int maxCapacity) {
            return initialCapacity == askedBytes && maxCapacity == askedBytes && owner == Thread.currentThread();
        }
    }

    /** A message on the heap. */
    private final class ShortMessage extends UnpooledHeapByteBuf {
        ShortMessage(int initialCapacity, int maxCapacity) {
            super(ConnectionBuffers.this, initialCapacity, maxCapacity);
            shortBytes.addAndGet(maxCapacity);
        }

        @Override
        protected void deallocate() {
            super.deallocate();
            shortBytes.addAndGet(-maxCapacity());
        }
    }

    private ConnectionBuffers(ByteBufAllocator buffers) {
        super(PooledByteBufAllocator.defaultPreferDirect()); // as gRPC's
        this.buffers = buffers;
    }

    /** For what is allocated from now on; gRPC keeps the allocator that it finds when a call begins. */
    static ConnectionBuffers install(Channel channel) {
        ConnectionBuffers installed = new ConnectionBuffers(channel.alloc());
        channel.config().setAllocator(installed);
        return installed;
    }

    /** When this thread next asks for a buffer of exactly {@code askedBytes}, it gets one of {@code bytes}. */
    public Room widenNext(int askedBytes, int bytes) {
        Room room = new Room(askedBytes, bytes);
        next = room;
        return room;
    }

    /** From now on all buffers are as they are asked for. */
    public void widenNone() {
        next = null;
    }

    /** As HTTP/2's codec asks for a header block. */
    @Override
    public ByteBuf buffer() {
        return new UnpooledHeapByteBuf(this, HEADER_BLOCK_BYTES, Integer.MAX_VALUE);
    }

    /** As it asks for the head of a frame. */
    @Override
    public ByteBuf buffer(int initialCapacity) {
        return initialCapacity < HEADER_BLOCK_BYTES
                ? new UnpooledHeapByteBuf(this, initialCapacity, Integer.MAX_VALUE)
                : super.buffer(initialCapacity);
    }

    /** As gRPC asks for that of a message. */
    @Override
    public ByteBuf buffer(int initialCapacity, int maxCapacity) {
        Room room = next;
        if (room != null && room.isFor(initialCapacity, maxCapacity)) {
            next = null;
            ByteBuf wide = buffers.buffer(room.bytes, room.bytes);
            room.buffer = wide;
            return wide;
        }
        return maxCapacity <= WriteCoalescingHandler.MAX_COPIED_BYTES && shortBytes.get() < MAX_SHORT_BYTES
                ? new ShortMessage(initialCapacity, maxCapacity)
                : buffers.buffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return buffers.heapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        return buffers.directBuffer(initialCapacity, maxCapacity);
    }

    @Override
    public boolean isDirectBufferPooled() {
        return buffers.isDirectBufferPooled();
    }
}
