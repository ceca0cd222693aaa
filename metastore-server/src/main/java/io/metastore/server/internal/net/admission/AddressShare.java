package io.metastore.server.internal.net.admission;

import io.metastore.server.internal.base.memory.MemoryAccount;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A share of the memory account. One client address can hold at most fifteen sixteenths of it. Thread-safe. */
final class AddressShare {
    private final MemoryAccount.Share share;
    private final Map<Object, Long> heldByAddress = new ConcurrentHashMap<>();

    AddressShare(MemoryAccount.Share share) {
        this.share = share;
    }

    /** Reserves the bytes, or returns false. */
    boolean tryAcquire(Object address, long bytes) {
        if (add(address, bytes) <= share.limit() - share.limit() / 16 && share.tryAcquire(bytes)) {
            return true;
        }
        add(address, -bytes);
        return false;
    }

    void charge(Object address, long bytes) {
        add(address, bytes);
        share.charge(bytes);
    }

    long limit() {
        return share.limit();
    }

    void refused() {
        share.refused();
    }

    boolean isPlentiful() {
        return share.held() < share.limit() / 8;
    }

    void release(Object address, long bytes) {
        add(address, -bytes);
        share.release(bytes);
    }

    private long add(Object address, long bytes) {
        long held = heldByAddress.merge(address, bytes, Long::sum);
        heldByAddress.remove(address, 0L);
        return held;
    }
}
