package io.metastore.server.backup.continuous;

import java.nio.ByteBuffer;

/**
 * The state of a member after a log entry.
 *
 * @param entryId identifies the latest entry with commands, also across clusters; 0 if the member has applied none
 *     since it started
 * @param millis when the member applied the entry, by its own clock
 */
record Position(long index, long term, long revision, long entryId, long millis) {
    static final int BYTES = 5 * Long.BYTES;

    static Position read(ByteBuffer in) {
        return new Position(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }

    ByteBuffer write(ByteBuffer out) {
        return out.putLong(index)
                .putLong(term)
                .putLong(revision)
                .putLong(entryId)
                .putLong(millis);
    }

    /** Compares the positions of two chains at one index. */
    boolean agreesWith(Position other) {
        return revision == other.revision && (entryId == other.entryId || entryId == 0 || other.entryId == 0);
    }
}
