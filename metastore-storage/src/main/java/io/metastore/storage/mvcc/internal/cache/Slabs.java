package io.metastore.storage.mvcc.internal.cache;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.LoggerFactory;

/**
 * Allocates long-lived cache memory: off the heap up to a limit, where no GC pause copies it, and then on the heap.
 * Thread-safe.
 */
final class Slabs {
    /** The launcher adds this amount to the JVM's limit on direct memory. An embedded member has none. */
    static final Slabs OF_PROCESS = new Slabs(Long.getLong("metastore.slab.bytes", 0));

    private final AtomicLong directBytesLeft;

    Slabs(long maxDirectBytes) {
        directBytesLeft = new AtomicLong(maxDirectBytes);
    }

    ByteBuffer allocate(int bytes) {
        ByteBuffer slab = directBytesLeft.addAndGet(-bytes) >= 0 ? allocateDirect(bytes) : ByteBuffer.allocate(bytes);
        return slab.order(ByteOrder.nativeOrder());
    }

    /** Returns the share of slabs that the caller has dropped. The next full GC frees their memory. */
    void release(long bytes) {
        directBytesLeft.addAndGet(bytes);
    }

    private ByteBuffer allocateDirect(int bytes) {
        try {
            return ByteBuffer.allocateDirect(bytes);
        } catch (OutOfMemoryError limit) {
            // An operator's MaxDirectMemorySize overrides the launcher's.
            directBytesLeft.set(0);
            LoggerFactory.getLogger(Slabs.class).warn("the record cache continues on the heap: {}", limit.getMessage());
            return ByteBuffer.allocate(bytes);
        }
    }
}
