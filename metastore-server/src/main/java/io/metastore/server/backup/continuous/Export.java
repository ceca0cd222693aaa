package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Progress;
import io.metastore.server.backup.ScratchEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Writes a point of a backup as a snapshot file. */
record Export(List<Path> directories, Target target, Progress progress, Consumer<String> warnings) {

    /** Uses the file's directory for temporary data. */
    Target.Point to(Path file) throws IOException {
        Catalog catalog = Catalog.read(directories, false, progress);
        try {
            Target.Point point = write(catalog.locate(target), file);
            catalog.problems().forEach(warnings);
            return point;
        } catch (Catalog.AmbiguousException ambiguous) {
            throw ambiguous; // corruption in one history must not select the other
        } catch (IOException failure) {
            // An older snapshot or another member may avoid a corrupt file. If not, the error names a verified
            // revision.
            Catalog verified = Catalog.read(directories, true, progress);
            if (verified.problems().isEmpty()) {
                throw failure;
            }
            verified.problems().forEach(warnings);
            return write(verified.locate(target), file);
        }
    }

    private Target.Point write(Target.Point point, Path file) throws IOException {
        Path directory = file.resolveSibling(".");
        try (ScratchEngine scratch = ScratchEngine.in(directory);
                Replay replay =
                        new Replay(point.span(), point.span().baseOf(point.position()), scratch.engine(), progress)) {
            replay.runTo(point);
            try (SnapshotCopy copy = new SnapshotCopy(replay.state())) {
                progress.begin("saving", copy.totalBytes());
                copy.write(directory, String.valueOf(file.getFileName()), progress::at);
            }
        }
        return point;
    }
}
