package io.metastore.server.backup.continuous;

import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The chain that a member is writing. One thread adds increments and another adds snapshots. */
final class OpenChain {
    private final Path directory;
    private final Position start;
    private volatile long firstSnapshotIndex = Long.MAX_VALUE;
    private volatile @Nullable Path latestSnapshot;

    OpenChain(Path directory, Position start) {
        this.directory = directory;
        this.start = start;
    }

    Path directory() {
        return directory;
    }

    Position start() {
        return start;
    }

    synchronized void addSnapshot(Path file, long index) {
        latestSnapshot = file;
        firstSnapshotIndex = Math.min(firstSnapshotIndex, index);
    }

    /**
     * Whether the chain has a snapshot at or before the position.
     *
     * @throws NoSuchFileException if its latest snapshot has been removed
     */
    boolean canRestore(Position position) throws NoSuchFileException {
        Path snapshot = latestSnapshot;
        if (snapshot != null && !Files.exists(snapshot) && snapshot.equals(latestSnapshot)) {
            throw new NoSuchFileException(snapshot.toString());
        }
        return firstSnapshotIndex <= position.index();
    }
}
