package io.metastore.raft;

import io.metastore.raft.internal.io.LogBounds;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotManifest;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.log.LogScan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * The position from which a stopped member would continue.
 *
 * @param lastTerm the term of the entry at {@code lastIndex}, which Raft compares in an election
 * @param snapshotIndex 0 without a snapshot
 * @param snapshot the directory in which the state machine saved it
 */
public record RaftFiles(long lastTerm, long lastIndex, long snapshotIndex, Optional<Path> snapshot) {

    /**
     * Changes no file.
     *
     * @param logDir the log's directory, which can lie outside {@code dir}
     * @throws IOException if the log, the vote or the snapshot's manifest is missing or corrupt
     */
    public static RaftFiles read(Path dir, Path logDir) throws IOException {
        LogBounds log = LogScan.boundsOf(logDir, Directories.highWaterMark(dir));
        Optional<Path> snapshot = SnapshotFiles.newest(Directories.snapshot(dir));
        SnapshotManifest manifest = snapshot.isPresent() ? SnapshotManifest.read(snapshot.get()) : null;
        long index = manifest == null ? 0 : manifest.index();
        long term = manifest == null ? 0 : manifest.term();
        if (log.firstIndex() > index + 1) {
            throw new IOException(String.format(
                    Locale.ROOT,
                    "the raft log in %s begins with entry %d, but the newest snapshot ends with entry %d",
                    logDir,
                    log.firstIndex(),
                    index));
        }
        // A start discards a log that ends before the snapshot or conflicts with it.
        boolean continues = log.lastIndex() > index
                && (index < log.firstIndex() || log.termAt().applyAsLong(index) == term);
        long last = continues ? log.lastIndex() : index;
        if (Vote.read(Directories.meta(dir)) == null && last > 0) {
            throw new IOException("there is a raft log but no raft meta data in " + Directories.meta(dir));
        }
        long lastTerm = continues ? log.termAt().applyAsLong(last) : term;
        return new RaftFiles(lastTerm, last, index, snapshot.map(newest -> newest.resolve("state")));
    }
}
