package io.metastore.server.internal.features.backup.continuous.restore;

import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Runs tasks on a backup, and avoids corrupt files where an older snapshot or another member allows it.
 *
 * @param timeline the number or ID of a timeline, or {@link Ancestry#CURRENT}
 */
public record BackupReader(List<Location> directories, String timeline, Progress progress, Consumer<String> warnings) {

    interface Task<T> {
        T run(Ancestry ancestry) throws IOException;
    }

    /** If the task fails, verifies all files and repeats it without the corrupt ones. */
    <T> T read(Task<T> task) throws IOException {
        Catalog catalog = Catalog.read(directories, false, progress);
        catalog.problems().forEach(warnings);
        try {
            return task.run(new Ancestry(catalog, timeline));
        } catch (Ancestry.AmbiguousException | StoreUnavailableException failure) {
            // Do not retry without corrupt files: that could silently select another timeline.
            throw failure;
        } catch (IOException failure) {
            Catalog verified = Catalog.read(directories, true, progress);
            List<String> found = verified.problems().stream()
                    .filter(problem -> !catalog.problems().contains(problem))
                    .toList();
            found.forEach(warnings);
            if (found.isEmpty()
                    || verified.timelines().size() != catalog.timelines().size()) {
                throw failure;
            }
            return task.run(new Ancestry(verified, timeline));
        }
    }
}
