package io.metastore.server.internal.features.backup.continuous;

import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.EntryOrigin;
import java.nio.ByteBuffer;

/**
 * The state of a member after a log entry.
 *
 * @param entryId identifies the latest entry with commands, also across clusters; 0 if unknown
 * @param millis when the member applied the entry, by its own clock
 * @param exact false inside a run of entries that were read from the Raft log, where the revision and time are those at
 *     the end of the run
 */
public record Position(long index, long term, long revision, long entryId, long millis, boolean exact) {
    static final int BYTES = 5 * Long.BYTES;

    Position(long index, long term, long revision, long entryId, long millis) {
        this(index, term, revision, entryId, millis, true);
    }

    static Position read(ByteBuffer in) {
        long index = in.getLong();
        long term = in.getLong();
        long revision = in.getLong();
        return new Position(index, term, Math.abs(revision), in.getLong(), in.getLong(), revision >= 0);
    }

    /** The entry's sequence number, which starts at a random value in each process; 0 without commands. */
    public static long entryIdOf(ByteBuffer data) {
        EntryOrigin origin = CommandCodec.originOf(data);
        return origin == null ? 0 : origin.sequence();
    }

    public Position orEntryId(long earlier) {
        return entryId == 0 ? new Position(index, term, revision, earlier, millis, exact) : this;
    }

    ByteBuffer write(ByteBuffer out) {
        return out.putLong(index)
                .putLong(term)
                .putLong(exact ? revision : -revision)
                .putLong(entryId)
                .putLong(millis);
    }

    /** Compares the positions of two chains at one index. */
    public boolean agreesWith(Position other) {
        return (revision == other.revision || !exact || !other.exact)
                && (entryId == other.entryId || entryId == 0 || other.entryId == 0);
    }
}
