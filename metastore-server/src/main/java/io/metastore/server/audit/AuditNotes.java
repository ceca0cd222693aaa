package io.metastore.server.audit;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A compact encoding of calls that completed together, which the writer expands into lines. Caller
 * and outcome are stored only if they differ from the previous call's, so most gets need their key
 * plus five bytes, an eighth of their line. Size matters because queued notes are not in any CPU
 * cache.
 * <p>A note is a type byte, a four-byte length and the payload. Not thread-safe.
 */
final class AuditNotes {
    /** The caller of the following calls: the JSON fields from the user to the method. */
    private static final char CALLER = 'c';
    /**
     * The outcome of the following calls: start by {@link System#nanoTime} (8 bytes), revision (8 bytes) and status
     * code (1 byte).
     */
    private static final char OUTCOME = 'o';
    /** A call whose only audited request field is one key. The payload is the raw key. */
    private static final char KEY = 'k';
    /** Any other call. The payload is its audited request fields as JSON. */
    private static final char DETAIL = 'd';

    private final int capacity;
    private final LineBuffer notes;
    private int count;

    // The previous call's caller and outcome, which the next call inherits. Invalid while origin is null.
    private @Nullable Origin origin;
    private String user = "";
    private String method = "";
    private long startNanos;
    private long revision;
    private int code;

    /** @param capacity the bytes that the buffer retains when cleared; it grows as needed */
    AuditNotes(int capacity) {
        this.capacity = capacity;
        this.notes = new LineBuffer(capacity);
    }

    /** Encodes a completed call without retaining its request. Adds nothing if encoding throws. */
    void add(AuditRecord record) {
        int before = notes.size();
        boolean complete = false;
        try {
            if (origin == null
                    || record.startNanos != startNanos
                    || record.revision != revision
                    || record.code != code) {
                noteOutcome(record);
            }
            if (record.origin != origin || !record.user.equals(user) || !record.method.equals(method)) {
                noteCaller(record);
            }
            ByteString key = record.event == null ? RequestDetail.soleKey(record.request) : null;
            if (key == null) {
                noteDetail(record);
            } else {
                notes.counted(KEY, key);
            }
            count++;
            complete = true;
        } finally {
            if (!complete) {
                truncate(before);
            }
        }
    }

    private void noteOutcome(AuditRecord record) {
        startNanos = record.startNanos;
        revision = record.revision;
        code = record.code;
        int startOffset = notes.raw(OUTCOME).beginCounted();
        notes.fixed64(startNanos).fixed64(revision).raw((char) code).endCounted(startOffset);
    }

    private void noteCaller(AuditRecord record) {
        origin = record.origin;
        user = record.user;
        method = record.method;
        int startOffset = notes.raw(CALLER).beginCounted();
        notes.raw(record.origin.callerFields(user)).raw(method).raw('"').endCounted(startOffset);
    }

    private void noteDetail(AuditRecord record) {
        int startOffset = notes.raw(DETAIL).beginCounted();
        if (record.event != null) {
            notes.raw(",\"event\":\"").raw(record.event).raw('"');
            if (record.event.equals("create") || record.event.equals("cancel")) {
                notes.raw(",\"watch\":").number(record.watchId);
            }
        }
        if (record.request != null) {
            new RequestDetail(notes).write(record.request);
        }
        if (record.grantedLease != 0) {
            notes.raw(",\"lease\":\"")
                    .raw(Long.toHexString(record.grantedLease))
                    .raw('"');
        }
        if (!record.reason.isEmpty()) {
            notes.raw(",\"reason\":").text(record.reason);
        }
        notes.endCounted(startOffset);
    }

    /** Decodes the notes in a range of a buffer, and adds one line per call. */
    static void read(LineBuffer copy, int from, int to, AuditLines lines) {
        byte[] bytes = copy.array();
        int next = from;
        while (next < to) {
            char kind = (char) bytes[next];
            int length = copy.countAt(next + 1);
            int rest = next + 1 + Integer.BYTES;
            switch (kind) {
                case KEY -> lines.ofKey(bytes, rest, length);
                case DETAIL -> lines.ofDetail(bytes, rest, length);
                case CALLER -> lines.caller(bytes, rest, length);
                case OUTCOME ->
                    lines.outcome(
                            copy.fixed64At(rest), copy.fixed64At(rest + Long.BYTES), bytes[rest + 2 * Long.BYTES]);
                default -> throw new IllegalStateException("unknown audit note type " + (int) kind);
            }
            next = rest + length;
        }
    }

    /** The number of calls. */
    int count() {
        return count;
    }

    /** Returns the internal buffer, which the caller must not modify. */
    LineBuffer bytes() {
        return notes;
    }

    void clear() {
        count = 0;
        truncate(0);
        notes.shrinkTo(capacity);
    }

    private void truncate(int size) {
        origin = null;
        notes.truncate(size);
    }
}
