package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.ScratchEngine;
import io.metastore.server.internal.features.backup.continuous.SnapshotCopy;
import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Writes a point of a backup as a snapshot file.
 *
 * @param target empty for the latest state
 */
public record Export(BackupReader backup, Optional<Target> target) {

    /** Uses the file's directory for temporary data. */
    public Target.Point to(Path file) throws IOException {
        return backup.read(
                ancestry -> write(target.isPresent() ? ancestry.locate(target.get()) : ancestry.latest(), file));
    }

    private Target.Point write(Target.Point point, Path file) throws IOException {
        Progress progress = backup.progress();
        try (ScratchEngine scratch = ScratchEngine.in(file.resolveSibling("."));
                Replay replay = new Replay(point.span(), point.position(), scratch, progress);
                SnapshotCopy copy = new SnapshotCopy(replay.backupAt(point))) {
            progress.begin("saving", copy.totalBytes());
            copy.write(Location.of(file), progress::at);
        }
        return point;
    }
}
