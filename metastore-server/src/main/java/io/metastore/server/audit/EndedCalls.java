package io.metastore.server.audit;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ObjLongConsumer;

/**
 * The calls completed in one event loop iteration, which share one timestamp. Each is encoded
 * immediately, while its request is in the CPU cache, into a reused buffer of a few KiB. The notes
 * are queued together at the end of the iteration. Confined to the event loop.
 */
final class EndedCalls implements Runnable {
    /** A longer turn hands notes on in between, and looks at the clock again. */
    static final int MAX_CALLS = 64;
    /** So does one whose notes are long: a small part of a page, of which little is then left empty. */
    private static final int MAX_BYTES = AuditPage.BYTES / 8;

    private final Executor endOfTurn;
    private final ObjLongConsumer<AuditNotes> pages;
    private final AuditNotes ended = new AuditNotes(2 * MAX_BYTES);
    /** Whether the end of a turn is waited for. */
    private boolean inTurn;

    private long nanos;

    /**
     * @param endOfTurn runs a task on the loop's thread, at the end of its turn
     * @param pages copies the notes of calls that were answered at that {@link System#nanoTime}
     */
    EndedCalls(Executor endOfTurn, ObjLongConsumer<AuditNotes> pages) {
        this.endOfTurn = endOfTurn;
        this.pages = pages;
    }

    /** When the turn was first heard of, or last handed notes on: by {@link System#nanoTime}, which would cost each call more than this. */
    long now() {
        if (!inTurn) {
            beginTurn();
        }
        return nanos;
    }

    void add(AuditRecord record) {
        ended.add(record);
        if (!inTurn) {
            beginTurn();
        }
        if (ended.count() >= MAX_CALLS || ended.bytes().size() >= MAX_BYTES || !inTurn) {
            handOn();
        }
    }

    /** There is no turn where the loop has ended, as at a stop. */
    private void beginTurn() {
        inTurn = true;
        nanos = System.nanoTime();
        try {
            endOfTurn.execute(this);
        } catch (RejectedExecutionException over) {
            inTurn = false;
        }
    }

    /** The turn is over. There may be nothing left to do. */
    @Override
    public void run() {
        inTurn = false;
        handOn();
    }

    private void handOn() {
        if (ended.count() > 0) {
            nanos = System.nanoTime();
            pages.accept(ended, nanos);
            ended.clear();
        }
    }
}
