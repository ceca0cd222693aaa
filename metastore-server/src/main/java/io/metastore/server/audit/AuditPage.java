package io.metastore.server.audit;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/** Whole lines on their way to the file. Belongs to whoever has taken it from {@link AuditPages}. */
final class AuditPage {
    /** Large enough that what a write costs besides its bytes is little for each line. */
    static final int BYTES = 64 << 10;
    /** What is left when a page counts as full: most lines that begin before it fit without a larger array. */
    private static final int SPARE_BYTES = 4 << 10;

    private final LineBuffer buffer = new LineBuffer(BYTES);
    private final AuditLine lines = new AuditLine(buffer);
    private int count;
    private int beforeLast;

    /**
     * Adds a line for each call that a record stands for, until the page is full. Returns how many, at least 1; if it throws there is
     * none.
     *
     * @param firstCall how many of them have their lines already
     * @param startMicros when the calls began, in microseconds since 1970
     * @param tookMicros until they were answered
     */
    int add(AuditRecord record, int firstCall, long startMicros, long tookMicros) {
        int before = buffer.size();
        int added = 0;
        try {
            List<ByteString> keys = record.keysOfGets;
            if (keys == null) {
                beforeLast = before;
                lines.write(record, startMicros, tookMicros);
                added = 1;
            } else {
                added = add(lines.ofGets(record, keys.subList(firstCall, keys.size()), startMicros, tookMicros));
            }
        } finally {
            if (added == 0) {
                buffer.truncate(before);
                buffer.shrinkTo(BYTES);
            }
        }
        count += added;
        return added;
    }

    private int add(GetLines gets) {
        int added = 0;
        do {
            beforeLast = buffer.size();
            gets.writeNext(buffer);
            added++;
        } while (gets.hasNext() && !isFull());
        return added;
    }

    /** Takes the last line away, and the room that was made for it. */
    void dropLast() {
        count--;
        buffer.truncate(beforeLast);
        buffer.shrinkTo(BYTES);
    }

    /** A page that has grown takes no more lines, however much room is left: each would count its memory anew. */
    boolean isFull() {
        return extraBytes() > 0 || buffer.size() > BYTES - SPARE_BYTES;
    }

    /** What it holds in memory beyond {@link #BYTES}, for lines that were longer than what was left. */
    int extraBytes() {
        return buffer.array().length - BYTES;
    }

    /** How many lines there are. */
    int count() {
        return count;
    }

    /** Of its lines. */
    int bytes() {
        return buffer.size();
    }

    void writeTo(OutputStream file) throws IOException {
        file.write(buffer.array(), 0, buffer.size());
    }

    void clear() {
        count = 0;
        buffer.truncate(0);
        buffer.shrinkTo(BYTES);
    }
}
