package io.metastore.server.internal.services.gateway;

import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;

/**
 * Limits the memory of HTTP requests across all connections, because they may be large and their
 * senders slow. Thread-safe.
 */
public final class BodyMemory {
    /** Smaller bodies are not counted. */
    private static final int MIN_COUNTED_BYTES = 16 << 10;

    private final MemoryAccount.Share share;

    BodyMemory(MemoryAccount account) {
        this.share = account.share(MemoryUse.BUFFERED_INPUT);
    }

    /** Resizes the charge for one body, or returns false and changes nothing. A single body always fits. */
    public boolean change(int before, int now) {
        long more = counted(now) - counted(before);
        if (more < 0) {
            share.release(-more);
        } else if (more > 0 && !share.tryAcquire(more)) {
            if (share.held() > counted(before)) {
                share.refused();
                return false;
            }
            share.charge(more);
        }
        return true;
    }

    private static long counted(int bytes) {
        return bytes < MIN_COUNTED_BYTES ? 0 : bytes;
    }
}
