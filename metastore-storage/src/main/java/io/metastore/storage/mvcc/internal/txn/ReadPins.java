package io.metastore.storage.mvcc.internal.txn;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lets a long read outlive a compaction, as a bbolt read transaction does in etcd. The compact revision moves at once, but
 * erasing waits for the reads that began before it. Thread-safe.
 */
public final class ReadPins {
    private final AtomicLong oldestIntact = new AtomicLong();

    /** The compact revision at which each pinned read began. Guarded by this. */
    private final List<Long> pins = new ArrayList<>();

    synchronized void pin(long compactedRevision) {
        pins.add(compactedRevision);
    }

    synchronized void unpin(long compactedRevision) {
        pins.remove(Long.valueOf(compactedRevision));
        notifyAll();
    }

    /** Waits a while for the reads that began before the compaction to {@code revision}. Returns whether none is left. */
    @SuppressWarnings("WaitNotInLoop") // the caller loops
    public synchronized boolean awaitReads(long revision, long millis) throws InterruptedException {
        if (isPinnedBelow(revision)) {
            wait(millis);
        }
        return !isPinnedBelow(revision);
    }

    private boolean isPinnedBelow(long revision) {
        return pins.stream().anyMatch(pin -> pin < revision);
    }

    /** Call this before a change that makes the revisions below {@code revision} unreadable. */
    public void discardBelow(long revision) {
        oldestIntact.accumulateAndGet(revision, Math::max);
    }

    void reset(long compactedRevision) {
        oldestIntact.set(compactedRevision);
    }

    long oldestIntact() {
        return oldestIntact.get();
    }
}
