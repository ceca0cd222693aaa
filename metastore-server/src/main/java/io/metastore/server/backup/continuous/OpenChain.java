package io.metastore.server.backup.continuous;

import io.metastore.server.backup.store.Location;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The backup {@link Chain} that a member is writing. One thread adds increments and another adds snapshots. */
final class OpenChain {
    private final Location directory;
    private final Position start;
    private final @Nullable Increment resumedAfter;
    private volatile long firstSnapshotIndex = Long.MAX_VALUE;
    private volatile @Nullable Location latestSnapshot;

    OpenChain(Location directory, Position start, @Nullable Increment resumedAfter) {
        this.directory = directory;
        this.start = start;
        this.resumedAfter = resumedAfter;
    }

    Location directory() {
        return directory;
    }

    Position start() {
        return start;
    }

    /** The last increment from before the restart; null for a new chain. */
    @Nullable
    Increment resumedAfter() {
        return resumedAfter;
    }

    synchronized void addSnapshot(Location file, long index) {
        latestSnapshot = file;
        firstSnapshotIndex = Math.min(firstSnapshotIndex, index);
    }

    boolean hasLostSnapshot(MemberDirectory member) throws IOException {
        Location snapshot = latestSnapshot;
        return snapshot != null && member.isDeleted(snapshot) && snapshot.equals(latestSnapshot);
    }

    /** Whether the chain has a snapshot at or before the position. */
    boolean canRestore(Position position) {
        return firstSnapshotIndex <= position.index();
    }
}
