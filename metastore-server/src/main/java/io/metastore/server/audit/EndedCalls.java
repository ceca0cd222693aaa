package io.metastore.server.audit;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ObjLongConsumer;

/**
 * Calls that an event loop has ended in one turn, in which it serves what has come in, and the time that all of them have. Their
 * lines are made together when the turn is over: between two calls the processor would have to fetch all code for a line anew, as
 * serving a call takes more than its cache holds; and the other way round. Belongs to the loop's thread.
 */
final class EndedCalls implements Runnable {
    /** A longer turn makes lines in between, and looks at the clock again: lines hold their requests until they are made. */
    static final int MAX_CALLS = 64;

    private final Executor endOfTurn;
    private final ObjLongConsumer<List<AuditRecord>> lines;
    private List<AuditRecord> ended = new ArrayList<>();
    /** Whether the end of a turn is waited for. */
    private boolean inTurn;

    private long nanos;

    /**
     * @param endOfTurn runs a task on the loop's thread, at the end of its turn
     * @param lines makes them of calls that were answered at that {@link System#nanoTime}
     */
    EndedCalls(Executor endOfTurn, ObjLongConsumer<List<AuditRecord>> lines) {
        this.endOfTurn = endOfTurn;
        this.lines = lines;
    }

    /** When the turn was first heard of, or last made lines: by {@link System#nanoTime}, which would cost each call more than this. */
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
        if (ended.size() == MAX_CALLS || !inTurn) {
            makeLines();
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
        makeLines();
    }

    private void makeLines() {
        if (!ended.isEmpty()) {
            List<AuditRecord> all = ended;
            ended = new ArrayList<>(all.size()); // turns are much alike
            nanos = System.nanoTime();
            lines.accept(all, nanos);
        }
    }
}
