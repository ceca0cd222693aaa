package io.metastore.server.audit;

import java.io.IOException;

/**
 * A buffer of copied {@link AuditNotes} for the writer. Owned by the thread that took it from
 * {@link AuditPages}.
 */
final class AuditPage {
    /** About 1,000 gets. Each retry on a failing disk loses one page. */
    static final int BYTES = 32 << 10;
    /** The header of each batch of notes: two times and the length. */
    private static final int HEAD_BYTES = 2 * Long.BYTES + Integer.BYTES;

    private final LineBuffer copies;
    private int count;

    /** @param capacity the result of {@link #capacityFor} */
    AuditPage(int capacity) {
        copies = new LineBuffer(capacity);
    }

    /** Returns {@link #BYTES}, or more if these notes need a larger page. */
    static int capacityFor(AuditNotes notes) {
        return Math.max(BYTES, HEAD_BYTES + notes.bytes().size());
    }

    int capacity() {
        return copies.array().length;
    }

    boolean hasCapacityFor(AuditNotes notes) {
        return HEAD_BYTES + notes.bytes().size() <= capacity() - copies.size();
    }

    /**
     * Appends the notes, which must fit.
     *
     * @param endNanos when their calls completed, by {@link System#nanoTime}
     * @param nanosAtZero the offset from {@link System#nanoTime} to epoch nanoseconds
     */
    void add(AuditNotes notes, long endNanos, long nanosAtZero) {
        int startOffset = copies.fixed64(endNanos).fixed64(nanosAtZero).beginCounted();
        copies.raw(notes.bytes()).endCounted(startOffset);
        count += notes.count();
    }

    /** The number of calls. */
    int count() {
        return count;
    }

    /** Adds one line per call, and {@linkplain AuditLines#writeIfFull writes} the lines in batches. */
    void writeTo(AuditLines lines) throws IOException {
        int next = 0;
        while (next < copies.size()) {
            lines.answered(copies.fixed64At(next), copies.fixed64At(next + Long.BYTES));
            int from = next + HEAD_BYTES;
            next = from + copies.countAt(next + 2 * Long.BYTES);
            AuditNotes.read(copies, from, next, lines);
            lines.writeIfFull();
        }
    }

    void clear() {
        count = 0;
        copies.truncate(0);
    }
}
