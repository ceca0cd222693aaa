package io.metastore.server.internal.features.backup.continuous;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/** Searches the backup directory for the keys of the cluster that an empty member would found. */
public final class EarlierBackup implements Closeable {
    private final CountDownLatch closed = new CountDownLatch(1);
    private final BackupStorage storage;
    private final long clusterId;
    private final long initialId;
    private final String name;

    /** @param result gets the reason not to found the cluster, or an empty text, after each attempt */
    public EarlierBackup(ServerConfig config, long clusterId, ThreadFactory threads, Consumer<String> result)
            throws IOException {
        this.storage = ContinuousBackup.openStorage(config);
        this.clusterId = clusterId;
        this.initialId = ContinuousBackup.initialId(config);
        this.name = config.name();
        threads.newThread(() -> run(result)).start();
    }

    private void run(Consumer<String> result) {
        Backoff backoff = ContinuousBackup.newBackoff();
        do {
            try {
                String objection = search(storage.root());
                result.accept(objection);
                if (objection.isEmpty()) {
                    return;
                }
            } catch (IOException | RuntimeException failure) {
                // A bucket that does not exist yet has no keys.
                boolean missing = String.valueOf(failure.getMessage()).contains(": NoSuchBucket: ");
                result.accept(missing ? "" : "cannot read the backup, which may have this cluster's keys: " + failure);
            }
        } while (!Uninterruptibles.awaitUninterruptibly(closed, backoff.next()));
    }

    private String search(Location root) throws IOException {
        for (Location member : MemberDirectory.membersIn(root)) {
            try {
                for (Location directory : MemberDirectory.chainsIn(member)) {
                    Chain chain = Chain.read(directory);
                    if (chain.writtenRevision() <= 1) {
                        continue;
                    }
                    // After a restore or a change of --initial-cluster, the flags give another cluster ID.
                    if (chain.initialId() == initialId
                            || chain.ranges().stream().anyMatch(range -> range.clusterId() == clusterId)) {
                        return advice(root) + " or --initial-cluster-token";
                    }
                    // Release 29b517be stored no initial ID, so only the name identifies its restored member.
                    if (chain.initialId() == 0
                            && chain.origin().isPresent()
                            && MemberDirectory.belongsTo(member, name)) {
                        return advice(root);
                    }
                }
            } catch (IOException failure) {
                if (!StoreUnavailableException.isRefusal(failure)) { // a member may read only its own subdirectories
                    throw failure;
                }
            }
        }
        return "";
    }

    private static String advice(Location root) {
        return "the backup has this cluster's keys. Stop the members, move their data directories aside, run metastore backup export "
                + root
                + " --output=backup.db, and restore that file with metastore snapshot restore. To start empty, change --backup-dir";
    }

    @Override
    public void close() {
        closed.countDown();
        storage.close();
    }
}
