package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.server.internal.features.backup.continuous.AppliedEntry;
import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.replication.LogReader;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reads entries that the member has applied, but not backed up, from its Raft log. */
final class AppliedLog {
    /** Entries without commands come from elections and membership changes, so long runs of them are rare. */
    private static final int MAX_EMPTY_ENTRIES = 10_000;

    private final CompletableFuture<LogReader> reader = new CompletableFuture<>();
    private volatile boolean closed;

    void open(LogReader entries) {
        reader.complete(entries);
    }

    /** Waits until Raft has started or the member stops. */
    void awaitOpen() {
        var _ = reader.join();
    }

    void close() {
        closed = true;
        open(index -> Optional.empty());
    }

    /** Whether the member is stopping, so that an entry which seems truncated may be readable after the restart. */
    boolean isClosed() {
        return closed;
    }

    private Optional<LogReader.Entry> read(long index) {
        try {
            return index > 0 ? reader.join().read(index) : Optional.empty();
        } catch (IllegalStateException stopped) {
            closed = true;
            return Optional.empty();
        }
    }

    /** The {@link Position#entryId} at an index up to an applied position, or 0 if the log no longer has it. */
    long entryIdAt(long index, Position applied) {
        if (!has(applied)) {
            return 0;
        }
        for (long at = index; at > index - MAX_EMPTY_ENTRIES; at--) {
            LogReader.Entry entry = read(at).orElse(null);
            if (entry == null || entry.data().hasRemaining()) {
                return entry == null ? 0 : Position.entryIdOf(entry.data());
            }
        }
        return 0;
    }

    /** During a snapshot install, the log can still hold uncommitted entries of another term. */
    private boolean has(Position applied) {
        return read(applied.index())
                .filter(entry -> entry.term() == applied.term())
                .isPresent();
    }

    boolean covers(Position after, Position last) {
        return has(last) && read(after.index() + 1).isPresent();
    }

    /** The log has neither revisions nor times, so all entries carry those of the last one. */
    void copy(Position after, Position last, Increment.Writer out) throws IOException {
        for (long index = after.index() + 1; index <= last.index(); index++) {
            LogReader.Entry entry = read(index)
                    .orElseThrow(() -> new BrokenChainException("the Raft log was truncated before it was backed up"));
            boolean exact = index == last.index() || after.revision() == last.revision();
            out.append(new AppliedEntry(
                    new Position(
                            index,
                            entry.term(),
                            last.revision(),
                            Position.entryIdOf(entry.data()),
                            last.millis(),
                            exact),
                    entry.data()));
        }
    }
}
