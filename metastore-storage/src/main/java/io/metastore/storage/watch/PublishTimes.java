package io.metastore.storage.watch;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Records when revisions were published, in fixed memory. Events that a lagging watcher reads from history carry no
 * time of their own. The apply thread writes, and event loops read without a lock.
 *
 * <p>Times are exact for the last 1,000 batches, and within 32 ms for at least the last 32 s. Older revisions get the
 * oldest known time.
 */
final class PublishTimes {
    private static final long COARSE_NANOS = TimeUnit.MILLISECONDS.toNanos(32);

    private final Ring exact = new Ring();
    private final Ring coarse = new Ring();
    private long lastCoarseNanos;
    private volatile long lastRevision;

    void add(long first, long last, long nanos) {
        exact.add(first, nanos);
        if (lastRevision == 0 || nanos - lastCoarseNanos >= COARSE_NANOS) {
            coarse.add(first, nanos);
            lastCoarseNanos = nanos;
        }
        lastRevision = last;
    }

    long ageNanos(long revision, long nowNanos) {
        if (revision > lastRevision) {
            // A lagging watcher read the revision from history before its time was recorded.
            return 0;
        }
        return Math.max(0, nowNanos - (exact.covers(revision) ? exact : coarse).timeOf(revision));
    }

    /** Pairs of a first revision and its time, in ascending order. */
    private static final class Ring {
        private static final int SLOTS = 1024;
        /** Readers avoid the slots that are overwritten next. A reader that is overtaken anyway gets one inexact time. */
        private static final int READABLE = 1001;

        private final AtomicLongArray revisions = new AtomicLongArray(SLOTS);
        private final AtomicLongArray times = new AtomicLongArray(SLOTS);
        private volatile long count;

        void add(long revision, long nanos) {
            long next = count;
            revisions.lazySet(slot(next), revision);
            times.lazySet(slot(next), nanos);
            count = next + 1;
        }

        boolean covers(long revision) {
            return revisions.get(slot(Math.max(0, count - READABLE))) <= revision;
        }

        long timeOf(long revision) {
            long end = count;
            long index = end - 1;
            while (index > Math.max(0, end - READABLE) && revisions.get(slot(index)) > revision) {
                index--;
            }
            return times.get(slot(index));
        }

        private static int slot(long index) {
            return (int) index & (SLOTS - 1);
        }
    }
}
