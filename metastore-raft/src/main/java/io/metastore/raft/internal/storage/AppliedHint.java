package io.metastore.raft.internal.storage;

import io.metastore.raft.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/**
 * The last entry that this member has ever applied. The state machine cannot tell: a crash, or any restart of an in-memory
 * state, returns it to an earlier entry. Its {@link HintFile} is ignored unless the log has the entry. Thread-safe.
 */
public final class AppliedHint {
    private static final int BYTES = 3 * Long.BYTES;

    /** An applied entry, with a term by which it was committed. */
    public record Entry(long index, long term, long committedBy) {
        public static final Entry NONE = new Entry(0, 0, 0);
    }

    private final HintFile file;
    private volatile Entry last;

    public AppliedHint(Path path, SegmentedLog entries, Executor later) {
        file = new HintFile(path, later, this::encode);
        last = file.read()
                .filter(bytes -> bytes.remaining() == BYTES)
                .map(bytes -> new Entry(bytes.getLong(), bytes.getLong(), bytes.getLong()))
                .filter(stored -> entries.termAt(stored.index) == stored.term)
                .orElse(Entry.NONE);
    }

    public Entry last() {
        return last;
    }

    /** Called by one thread at a time. Replayed entries do not move the mark back. */
    public void applied(long index, long term, long currentTerm) {
        if (index > last.index) {
            last = new Entry(index, term, Math.max(term, currentTerm));
            file.changed();
        }
    }

    public void flush() {
        file.flush();
    }

    private byte[] encode() {
        Entry now = last;
        return ByteBuffer.allocate(BYTES)
                .putLong(now.index)
                .putLong(now.term)
                .putLong(now.committedBy)
                .array();
    }
}
