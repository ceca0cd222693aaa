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
 * A size-bounded, non-blocking queue of encoded audit records ({@link AuditNotes}), with many producers and one
 * consumer. <p>Each thread maps to a slot, shared with few others, that holds a partly filled page. A producer takes
 * the page exclusively, appends to it and puts it back. If the slot is empty, because the writer or another producer
 * has the page, it starts a new one. If the page is full or the slot has been refilled, it queues the page with the
 * full ones. Lines are therefore ordered within a thread, but only roughly across threads.
 */
final class AuditPages {
    /** A power of two. */
    private static final int SLOTS = 16;
    /**
     * The array stride between slots. No two slots share a cache line, or a pair of lines that is prefetched together.
     */
    private static final int SLOT_STRIDE = 32;
    /** Covers one polling interval at full load. Reusing a page saves zeroing a new one. */
    private static final int MAX_SPARE_PAGES = 64;

    private final long maxBytes;
    private final Runnable onHalfFull;
    private final AtomicReferenceArray<@Nullable AuditPage> openPages = new AtomicReferenceArray<>(SLOTS * SLOT_STRIDE);
    private final Queue<AuditPage> full = new ConcurrentLinkedQueue<>();
    /** Most recently used first. */
    private final Deque<AuditPage> spare = new ConcurrentLinkedDeque<>();

    private final AtomicLong sparePages = new AtomicLong();
    /** The total capacity of the pages in use, excluding spare pages. */
    private final AtomicLong bytes = new AtomicLong();

    /**
     * @param maxBytes the limit on all pages together; a single oversized page may exceed it
     * @param onHalfFull runs on the producer's thread when usage reaches half of the limit; must not block
     */
    AuditPages(long maxBytes, Runnable onHalfFull) {
        this.maxBytes = maxBytes;
        this.onHalfFull = onHalfFull;
    }

    /** Copies notes as {@link AuditPage#add} does. Returns false if the queue is full. */
    boolean add(AuditNotes notes, long endNanos, long nanosAtZero) {
        int slot = ((int) Thread.currentThread().getId() & (SLOTS - 1)) * SLOT_STRIDE;
        AuditPage page = openPages.getAndSet(slot, null);
        if (page == null || !page.hasCapacityFor(notes)) {
            if (page != null) {
                full.add(page);
            }
            page = begin(AuditPage.capacityFor(notes));
            if (page == null) {
                return false;
            }
        }
        page.add(notes, endNanos, nanosAtZero);
        if (!openPages.compareAndSet(slot, null, page)) {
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
            onHalfFull.run();
        }
        return true;
    }

    /** Passes the writer all pages that no producer is appending to. */
    void collect(Collection<AuditPage> pages) {
        // The page in a thread's slot is newer than the full pages that the thread has queued.
        AuditPage[] last = new AuditPage[SLOTS];
        for (int i = 0; i < SLOTS; i++) {
            if (openPages.get(i * SLOT_STRIDE) != null) {
                last[i] = openPages.getAndSet(i * SLOT_STRIDE, null);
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

    /** Releases a collected page. */
    void free(AuditPage page) {
        bytes.addAndGet(-page.capacity());
        page.clear();
        if (page.capacity() == AuditPage.BYTES && sparePages.get() < MAX_SPARE_PAGES) {
            sparePages.incrementAndGet();
            spare.addFirst(page);
        }
    }
}
