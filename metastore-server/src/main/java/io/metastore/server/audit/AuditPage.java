package io.metastore.server.audit;

import java.io.IOException;

/**
 * A buffer of copied {@link AuditNotes} for the writer. Owned by the thread that took it from
 * {@link AuditPages}.
 */
final class AuditPage {
    /** Some 1,000 gets: as many are lost with each further attempt on a disk that fails. */
    static final int BYTES = 32 << 10;
    /** Before each copy: two times and its length. */
    private static final int HEAD_BYTES = 2 * Long.BYTES + Integer.BYTES;

    private final LineBuffer copies;
    private int count;

    /** @param capacity of {@link #capacityFor} */
    AuditPage(int capacity) {
        copies = new LineBuffer(capacity);
    }

    /** {@link #BYTES}, or what these notes alone need beyond that. */
    static int capacityFor(AuditNotes notes) {
        return Math.max(BYTES, HEAD_BYTES + notes.bytes().size());
    }

    int capacity() {
        return copies.array().length;
    }

    boolean hasRoomFor(AuditNotes notes) {
        return HEAD_BYTES + notes.bytes().size() <= capacity() - copies.size();
    }

    /**
     * Copies notes that there is room for.
     *
     * @param endNanos when their calls were answered, by {@link System#nanoTime}
     * @param nanosAtZero what {@link System#nanoTime} must be added to for the nanoseconds since 1970
     */
    void add(AuditNotes notes, long endNanos, long nanosAtZero) {
        int begun = copies.fixed64(endNanos).fixed64(nanosAtZero).beginCounted();
        copies.raw(notes.bytes()).endCounted(begun);
        count += notes.count();
    }

    /** How many calls there are. */
    int count() {
        return count;
    }

    /** Has a line made of each call, and {@linkplain AuditLines#handOnIfMany handed on}. */
    void writeTo(AuditLines lines) throws IOException {
        int next = 0;
        while (next < copies.size()) {
            lines.answered(copies.fixed64At(next), copies.fixed64At(next + Long.BYTES));
            int from = next + HEAD_BYTES;
            next = from + copies.countAt(next + 2 * Long.BYTES);
            AuditNotes.read(copies, from, next, lines);
            lines.handOnIfMany();
        }
    }

    void clear() {
        count = 0;
        copies.truncate(0);
    }
}
