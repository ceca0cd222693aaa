package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.Lineage;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The backup {@link Chain} that a member is writing. One thread adds increments and another adds snapshots. */
public final class OpenChain {
    private final Location directory;
    private final Position start;
    private final Lineage lineage;
    private final long seeds;
    private final @Nullable Increment resumedAfter;
    private volatile long writtenIndex = -1;
    private volatile long firstSnapshotIndex = Long.MAX_VALUE;
    private volatile @Nullable Location latestSnapshot;

    OpenChain(Location directory, Position start, Lineage lineage, long seeds, @Nullable Increment resumedAfter) {
        this.lineage = lineage;
        this.seeds = seeds;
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

    Lineage lineage() {
        return lineage;
    }

    /** The number of times that a standby was seeded before this chain. A seed skips revisions, so it ends a chain. */
    long seeds() {
        return seeds;
    }

    /** The last index in the increments; -1 until this process has added one. */
    long writtenIndex() {
        return writtenIndex;
    }

    void addIncrement(Position end) {
        writtenIndex = end.index();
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

    /** Call it if increments after the latest snapshot are lost. */
    synchronized void forgetSnapshots() {
        latestSnapshot = null;
        firstSnapshotIndex = Long.MAX_VALUE;
    }

    /** Whether the end of the chain can be restored. */
    boolean isRestorable() {
        return firstSnapshotIndex <= writtenIndex;
    }
}
