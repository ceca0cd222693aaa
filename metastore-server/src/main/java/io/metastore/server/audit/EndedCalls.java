package io.metastore.server.audit;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ObjLongConsumer;

/**
 * The calls completed in one event loop iteration, which share one timestamp. Each is encoded immediately, while its
 * request is in the CPU cache, into a reused buffer of a few KiB. The encoded records ({@link AuditNotes}) are queued
 * together at the end of the iteration. Confined to the event loop.
 */
final class EndedCalls implements Runnable {
    /** After this many calls in one iteration, the notes are queued early and the clock is read again. */
    static final int MAX_CALLS = 64;
    /** Notes of this size are also queued early. It is a fraction of a page, so pages waste little space. */
    private static final int MAX_BYTES = AuditPage.BYTES / 8;

    private final Executor endOfIteration;
    private final ObjLongConsumer<AuditNotes> pages;
    private final AuditNotes ended = new AuditNotes(2 * MAX_BYTES);
    /** Whether the task for the end of this iteration is scheduled. */
    private boolean flushScheduled;

    private long nanos;

    /**
     * @param endOfIteration runs a task on the event loop at the end of its current iteration
     * @param pages copies the notes of calls that completed at the given {@link System#nanoTime}
     */
    EndedCalls(Executor endOfIteration, ObjLongConsumer<AuditNotes> pages) {
        this.endOfIteration = endOfIteration;
        this.pages = pages;
    }

    /**
     * Returns the {@link System#nanoTime} of the first use in this iteration, or of the last time that notes were
     * queued. Reading the clock for each call would cost more.
     */
    long now() {
        if (!flushScheduled) {
            beginTurn();
        }
        return nanos;
    }

    void add(AuditRecord record) {
        ended.add(record);
        if (!flushScheduled) {
            beginTurn();
        }
        if (ended.count() >= MAX_CALLS || ended.bytes().size() >= MAX_BYTES || !flushScheduled) {
            flush();
        }
    }

    /** Schedules the task for the end of the iteration, unless the event loop has shut down. */
    private void beginTurn() {
        flushScheduled = true;
        nanos = System.nanoTime();
        try {
            endOfIteration.execute(this);
        } catch (RejectedExecutionException shuttingDown) {
            flushScheduled = false;
        }
    }

    /** Queues any remaining notes at the end of the iteration. */
    @Override
    public void run() {
        flushScheduled = false;
        flush();
    }

    private void flush() {
        if (ended.count() > 0) {
            nanos = System.nanoTime();
            pages.accept(ended, nanos);
            ended.clear();
        }
    }
}
