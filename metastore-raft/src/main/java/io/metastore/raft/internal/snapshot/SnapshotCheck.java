package io.metastore.raft.internal.snapshot;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the latest local snapshot after a follower reports it corrupt, and replaces it if so. If the replacement is
 * corrupt too, the corruption is in files shared with the state, and another member must become leader and send its
 * snapshot. Runs on the snapshot thread.
 */
public final class SnapshotCheck implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(SnapshotCheck.class);

    /** Recovery actions. */
    interface Remedy {

        /** Takes a new snapshot. */
        void replace();

        /** Transfers leadership, if a voter is eligible. */
        void handOver();
    }

    private final Path root;
    private final Remedy remedy;

    /** Each snapshot is verified once. */
    private @Nullable Path checked;

    private boolean replaced;

    /** @param root the snapshot directory */
    public SnapshotCheck(Path root, Remedy remedy) {
        this.root = root;
        this.remedy = remedy;
    }

    @Override
    public void run() {
        try {
            Optional<Path> newest = SnapshotFiles.newest(root);
            if (newest.isPresent() && !newest.get().equals(checked)) {
                checked = newest.get();
                check(newest.get());
            }
        } catch (IOException e) {
            log.warn("cannot verify the snapshots in {}", root, e);
        }
    }

    private void check(Path snapshot) throws IOException {
        try {
            SnapshotManifest.read(snapshot).verify(snapshot, SnapshotFiles.STATE, true);
            replaced = false;
        } catch (IOException corruption) {
            if (!SnapshotFiles.newest(root).equals(Optional.of(snapshot))) {
                return; // replaced during verification
            }
            if (replaced) {
                log.error(
                        "the state of this member is damaged and cannot be sent to followers: remove this member and add it again",
                        corruption);
                remedy.handOver();
            } else {
                log.error("the snapshot of this member is damaged, taking a new one", corruption);
                replaced = true;
                remedy.replace();
            }
        }
    }
}
