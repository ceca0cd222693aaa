package io.metastore.server.audit;

import java.util.Collection;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A size-bounded, non-blocking queue of audit notes, with many producers and one consumer.
 * <p>Each thread maps to a slot, shared with few others, that holds a partly filled page. A
 * producer takes the page exclusively, appends to it and puts it back. If the slot is empty,
 * because the writer or another producer has the page, it starts a new one. If the page is full or
 * the slot has been refilled, it queues the page with the full ones. Lines are therefore ordered
 * within a thread, but only roughly across threads.
 */
final class AuditPages {
    /** A power of two. */
    private static final int PLACES = 16;
    /** References between places, so that no two are in one cache line, nor in two that are fetched together. */
    private static final int APART = 32;
    /** Enough for what comes between two looks of the writer at full load: a new one would have to be filled with zeros. */
    private static final int MAX_SPARE_PAGES = 64;

    private final long maxBytes;
    private final Runnable halfTaken;
    private final AtomicReferenceArray<@Nullable AuditPage> begun = new AtomicReferenceArray<>(PLACES * APART);
    private final Queue<AuditPage> full = new ConcurrentLinkedQueue<>();
    /** The last used first. */
    private final Deque<AuditPage> spare = new ConcurrentLinkedDeque<>();

    private final AtomicLong sparePages = new AtomicLong();
    /** In all but the spare pages. */
    private final AtomicLong bytes = new AtomicLong();

    /**
     * @param maxBytes what pages may hold together; long notes that are alone may hold more
     * @param halfTaken runs when they have come to hold half of that, on the thread that adds; must not wait
     */
    AuditPages(long maxBytes, Runnable halfTaken) {
        this.maxBytes = maxBytes;
        this.halfTaken = halfTaken;
    }

    /** Copies notes as {@link AuditPage#add} does. False if there is no room for them. */
    boolean add(AuditNotes notes, long endNanos, long nanosAtZero) {
        int place = ((int) Thread.currentThread().getId() & (PLACES - 1)) * APART;
        AuditPage page = begun.getAndSet(place, null);
        if (page == null || !page.hasRoomFor(notes)) {
            if (page != null) {
                full.add(page);
            }
            page = begin(AuditPage.capacityFor(notes));
            if (page == null) {
                return false;
            }
        }
        page.add(notes, endNanos, nanosAtZero);
        if (!begun.compareAndSet(place, null, page)) {
            full.add(page);
        }
        return true;
    }

    private @Nullable AuditPage begin(int capacity) {
        if (!take(capacity)) {
            return null;
        }
        AuditPage page = capacity == AuditPage.BYTES ? spare.pollFirst() : null;
        if (page == null) {
            return new AuditPage(capacity);
        }
        sparePages.decrementAndGet();
        return page;
    }

    private boolean take(long more) {
        long held = bytes.addAndGet(more);
        if (held > maxBytes && held > more + AuditPage.BYTES) {
            bytes.addAndGet(-more);
            return false;
        }
        if (held >= maxBytes / 2 && held - more < maxBytes / 2) {
            halfTaken.run();
        }
        return true;
    }

    /** Gives the writer all pages that nobody has in hand. */
    void collect(Collection<AuditPage> pages) {
        // A thread's page in its place was begun after those that it left with the full ones.
        AuditPage[] last = new AuditPage[PLACES];
        for (int i = 0; i < PLACES; i++) {
            if (begun.get(i * APART) != null) {
                last[i] = begun.getAndSet(i * APART, null);
            }
        }
        for (AuditPage page = full.poll(); page != null; page = full.poll()) {
            pages.add(page);
        }
        for (AuditPage page : last) {
            if (page != null) {
                pages.add(page);
            }
        }
    }

    /** What was collected is not needed any more. */
    void free(AuditPage page) {
        bytes.addAndGet(-page.capacity());
        page.clear();
        if (page.capacity() == AuditPage.BYTES && sparePages.get() < MAX_SPARE_PAGES) {
            sparePages.incrementAndGet();
            spare.addFirst(page);
        }
    }
}
