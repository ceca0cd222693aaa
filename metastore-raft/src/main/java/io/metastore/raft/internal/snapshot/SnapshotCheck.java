package io.metastore.raft.internal.snapshot;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks whether the newest snapshot of this member is as it was written, when another member has said that it is not. One that is
 * damaged is replaced. If that one is too, the damage is in files that it shares with the state itself: then another member must
 * send his. The snapshot thread.
 */
public final class SnapshotCheck implements Runnable {

    private static final Logger log = LoggerFactory.getLogger(SnapshotCheck.class);

    /** What can be done about it. */
    interface Remedy {

        /** Takes a snapshot anew. */
        void replace();

        /** Has another member lead, if there is one that can. */
        void handOver();
    }

    private final Path root;
    private final Remedy remedy;

    /** Each snapshot is looked at once. */
    private @Nullable Path checked;

    private boolean replaced;

    /** @param root where snapshots are */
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
            log.warn("snapshots cannot be looked at in {}", root, e);
        }
    }

    private void check(Path snapshot) throws IOException {
        try {
            SnapshotManifest.read(snapshot).verify(snapshot, SnapshotFiles.STATE, true);
            replaced = false;
        } catch (IOException damage) {
            if (!SnapshotFiles.newest(root).equals(Optional.of(snapshot))) {
                return; // it was replaced while we looked
            }
            if (replaced) {
                log.error(
                        "the state of this member is damaged, others cannot be brought up to date by it: remove it and add it anew",
                        damage);
                remedy.handOver();
            } else {
                log.error("the snapshot of this member is damaged, another is taken", damage);
                replaced = true;
                remedy.replace();
            }
        }
    }
}
