package io.metastore.storage.watch;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** Counts the watchers and events of a member. Thread-safe. */
final class WatchCounters {
    final AtomicInteger watches = new AtomicInteger();
    final LongAdder unsynced = new LongAdder();
    final LongAdder eventsQueued = new LongAdder();
    final LongAdder eventsTaken = new LongAdder();

    /**
     * Returns false if the member's watch limit is reached.
     */
    boolean tryAcquireWatchSlot(int maxWatches) {
        if (watches.incrementAndGet() <= maxWatches) {
            return true;
        }
        watches.decrementAndGet();
        return false;
    }

    void releaseWatchSlot() {
        watches.decrementAndGet();
    }

    void countUnsynced(int change) {
        if (change != 0) {
            unsynced.add(change);
        }
    }

    void eventsQueued(long events) {
        if (events != 0) {
            eventsQueued.add(events);
        }
    }

    /**
     * Counts events that were written to the transport or discarded with their stream.
     */
    void eventsTaken(long events) {
        if (events != 0) {
            eventsTaken.add(events);
        }
    }
}
