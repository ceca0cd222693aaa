package io.metastore.server.internal.features.backup.continuous.write;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.continuous.Chain;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import io.metastore.storage.bolt.BoltFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Searches the backup directory for keys that the cluster which an empty member would found has had, and would now lack. */
public final class EarlierBackup implements Closeable {
    private final CountDownLatch closed = new CountDownLatch(1);
    private final BackupStorage storage;
    private final long clusterId;
    private final long initialId;
    private final String name;
    private final boolean uniqueToken;
    private final @Nullable Path snapshot;

    /**
     * @param snapshot the file from which the cluster would start; null if it would start empty
     * @param result gets the reason not to found the cluster, or an empty text, after each attempt
     */
    public EarlierBackup(
            ServerConfig config,
            long clusterId,
            @Nullable Path snapshot,
            ThreadFactory threads,
            Consumer<String> result)
            throws IOException {
        this.storage = ContinuousBackup.openStorage(config);
        this.clusterId = clusterId;
        this.initialId = ContinuousBackup.initialId(config);
        this.name = config.name();
        this.uniqueToken = config.initialCluster().hasUniqueToken();
        this.snapshot = snapshot;
        threads.newThread(() -> run(result)).start();
    }

    private void run(Consumer<String> result) {
        long revision = snapshot == null ? 1 : revisionOf(snapshot);
        Backoff backoff = ContinuousBackup.newBackoff();
        do {
            try {
                MemberDirectory.requireMounted(storage.root());
                String objection = search(storage.root(), revision);
                MemberDirectory.requireMounted(storage.root());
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

    /** The restore reports a file that is unusable. Only the member that restores it needs to have it. */
    private static long revisionOf(Path snapshot) {
        try (BoltFile file = BoltFile.open(snapshot)) {
            return Origin.of(file, 0).revision();
        } catch (IOException | RuntimeException unusable) {
            return Long.MAX_VALUE;
        }
    }

    /** @param revision the revision at which the cluster would start */
    private String search(Location root, long revision) throws IOException {
        for (Location member : MemberDirectory.membersIn(root)) {
            try {
                for (Location directory : MemberDirectory.chainsIn(member)) {
                    Chain chain = Chain.read(directory);
                    if (chain.writtenRevision() <= revision) {
                        continue;
                    }
                    // After a restore or a change of --initial-cluster, the flags give another cluster ID.
                    if (chain.initialId() == initialId
                            || chain.ranges().stream().anyMatch(range -> range.clusterId() == clusterId)) {
                        return advice(root) + " or --initial-cluster-token";
                    }
                    // Only the name identifies a single embedded member, and a restored member of a release that
                    // stored no initial ID.
                    if ((uniqueToken
                                    || (chain.initialId() == 0 && chain.origin().isPresent()))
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

    private String advice(Location root) {
        if (snapshot != null) {
            return "the backup has this cluster's keys, at a later revision than " + snapshot
                    + "; a write or an earlier restore has raised it. Stop the members, run metastore backup export "
                    + root
                    + " --output=backup.db, and start them from that file. To start from the older file, change --backup-dir";
        }
        return "the backup has this cluster's keys. Stop the members, move their data directories aside, run metastore backup export "
                + root
                + " --output=backup.db, and restore that file with metastore snapshot restore, or with restoreFrom in an application. To start empty, change --backup-dir";
    }

    @Override
    public void close() {
        closed.countDown();
        storage.close();
    }
}
