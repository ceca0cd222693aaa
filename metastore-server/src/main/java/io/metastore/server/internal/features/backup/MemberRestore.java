package io.metastore.server.internal.features.backup;

import io.metastore.raft.DirectoryLock;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.LogLocation;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.base.data.StartMarks;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.replication.cluster.InitialMembers;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.internal.Fsync;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the data directory of a member of a new cluster from a snapshot (etcd:
 * etcdutl/snapshot/v3_snapshot.go). IDs are regenerated, so that members of the old cluster do not
 * mistake this one for a peer.
 * <p>The member directory is built in {@link DataDirectory#restoreDirectory} and renamed into place
 * at the end. The staging directory is created before the snapshot is read, so a member refuses to
 * start after a restore that was killed.
 */
record MemberRestore(Settings settings, Progress progress) {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRestore.class);
    private static final String LOCK = "lock";

    /**
     * The restore options, named as in etcdutl.
     *
     * @param walDir the WAL directory that the member will be started with; empty for the data directory
     */
    record Settings(
            SnapshotSource source,
            Path dataDir,
            Optional<Path> walDir,
            String name,
            String initialCluster,
            String clusterToken,
            String peerUrls,
            boolean skipHashCheck,
            OptionalLong bumpRevision) {}

    /**
     * Restores the snapshot into the data directory.
     *
     * @throws ConfigException if the options are inconsistent
     * @throws IOException if the directory is not empty or the snapshot is corrupt; the restore then removes its files
     */
    void run() throws ConfigException, IOException, StartException {
        Thread.ofPlatform().daemon().start(RaftNode::preload); // on another core, before the Raft files need it
        requireFree();
        boolean existed = Files.exists(settings.dataDir());
        DirectoryLock lock = DataDirectory.lockForRestore(settings.dataDir());
        try (lock) {
            try {
                requireFree(); // another restore may have finished meanwhile
                restore(OptionalLong.empty(), false);
            } finally {
                Files.delete(settings.dataDir().resolve(LOCK));
                if (!existed && isFree(settings.dataDir())) {
                    FileTrees.delete(settings.dataDir());
                }
            }
        }
        if (!settings.bumpRevision().equals(OptionalLong.of(0))) {
            LOG.info(
                    "the restored cluster will skip to a revision with 14 digits; if a client holds revisions in 32 bits,"
                            + " as Vineyard does, restore with --bump-revision=0 instead");
        }
    }

    private void requireFree() throws IOException {
        if (!isFree(settings.dataDir())) {
            throw new IOException("data-dir \"%s\" not empty or could not be read".formatted(settings.dataDir()));
        }
    }

    /**
     * Like {@link #run}, but the caller holds the lock, and the data directory may have files other than a member's. See {@link StagedMember#write}.
     *
     * @param onlyCopy whether the member must wait for a second voter before it serves
     */
    void restore(OptionalLong heapBytes, boolean onlyCopy) throws ConfigException, IOException, StartException {
        InitialCluster cluster = InitialCluster.of(settings.initialCluster(), settings.clusterToken());
        List<URI> ownUrls = cluster.requireFounder(settings.name(), InitialCluster.peerUrls(settings.peerUrls()));
        InitialMembers initial = InitialMembers.of(cluster, ownUrls);
        List<Member> members = initial.members().stream()
                .sorted(Comparator.comparing(Member::id, Long::compareUnsigned))
                .toList();
        Path work = DataDirectory.restoreDirectory(settings.dataDir());
        boolean retry = Files.exists(work);
        boolean walDirExisted = settings.walDir().map(Files::exists).orElse(true);
        StagedMember staged = new StagedMember(work, settings.dataDir(), settings.walDir());
        Path snapshot;
        try {
            Files.createDirectories(work);
            Fsync.force(settings.dataDir());
            FileTrees.delete(work.resolve("member")); // left by an interrupted restore
            FileTrees.delete(work.resolve("source"));
            snapshot = settings.source().snapshot(Files.createDirectory(work.resolve("source")));
            LOG.info("restoring snapshot path={} dataDir={}", snapshot, settings.dataDir());
            SnapshotChecksum.Reading<StartException> write = () -> {
                try (BoltFile file = BoltFile.open(snapshot)) {
                    staged.write(heapBytes, file, initial.identity(), members, settings.bumpRevision(), progress);
                    if (members.size() > 1) {
                        Origin.addDigests(work.resolve("member"), file, hashKvOf(work.resolve("member/state")));
                    }
                    List<Member> dropped = SnapshotMembers.read(file).droppedBy(members);
                    if (!dropped.isEmpty()) {
                        PeerUrlFile.in(work, initial.identity()).update(members, Set.of(), dropped);
                    }
                }
            };
            if (settings.skipHashCheck()) {
                write.run();
            } else {
                SnapshotChecksum.checkDuring(snapshot, IOException::new, write);
            }
            new StartMarks(work.resolve("member")).noteOnlyCopy(onlyCopy);
            Files.move(work.resolve("member"), settings.dataDir().resolve("member"), StandardCopyOption.ATOMIC_MOVE);
            FileTrees.delete(work);
            Fsync.force(settings.dataDir());
        } catch (IOException | StartException | RuntimeException failure) {
            staged.discard();
            if (!retry) { // after a failed retry the interrupted restore is still incomplete
                FileTrees.delete(work);
            }
            if (!walDirExisted) {
                Files.deleteIfExists(settings.walDir().orElseThrow());
            }
            throw failure;
        } finally {
            progress.end();
        }
        LogLocation.relink(settings.dataDir(), settings.walDir());
        LOG.info("restored snapshot path={} dataDir={}", snapshot, settings.dataDir());
    }

    private static int hashKvOf(Path database) {
        try (KvEngine engine = RocksEngine.open(database, OfflineBudget.engine());
                StateMachine state = StateMachine.open(engine, OfflineBudget.store())) {
            return state.hashKv(0).hash();
        }
    }

    private static boolean isFree(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return true;
        }
        if (!Files.isDirectory(directory)) {
            return false;
        }
        try (var files = Files.list(directory)) {
            return files.allMatch(Set.of(DataDirectory.restoreDirectory(directory), directory.resolve(LOCK))::contains);
        }
    }
}
