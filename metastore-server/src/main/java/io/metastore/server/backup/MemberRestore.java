package io.metastore.server.backup;

import io.metastore.raft.RaftSeed;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.data.DataDirectory;
import io.metastore.server.data.Identity;
import io.metastore.server.data.StartException;
import io.metastore.server.replication.Applier;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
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
final class MemberRestore {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRestore.class);
    /** As etcdutl, in whose log there is an entry for each member. */
    private static final long TERM = 1;

    private final Settings settings;
    private final Progress progress;
    /** Where the raft log has been begun, if not in the data directory. */
    private @Nullable Path logElsewhere;

    /**
     * What etcdutl's options of the same names say.
     *
     * @param walDir where members keep their raft logs, as the member is going to be told; empty for the data directory
     */
    record Settings(
            Path snapshot,
            Path dataDir,
            Optional<Path> walDir,
            String name,
            String initialCluster,
            String clusterToken,
            String peerUrls,
            boolean skipHashCheck,
            long bumpRevision) {}

    MemberRestore(Settings settings, Progress progress) {
        this.settings = settings;
        this.progress = progress;
    }

    /**
     * Does it.
     *
     * @throws ConfigException if the options do not fit each other
     * @throws IOException if the directory holds something already, or the snapshot is damaged; nothing is left behind then
     */
    void run() throws ConfigException, IOException, StartException {
        InitialCluster cluster = InitialCluster.of(settings.initialCluster(), settings.clusterToken());
        cluster.requireFounder(settings.name(), InitialCluster.peerUrls(settings.peerUrls()));
        Path work = DataDirectory.restoreDirectory(settings.dataDir());
        if (!isFree(settings.dataDir())) {
            throw new IOException("data-dir \"%s\" not empty or could not be read".formatted(settings.dataDir()));
        }
        LOG.info("restoring snapshot path={} dataDir={}", settings.snapshot(), settings.dataDir());
        boolean retry = Files.exists(work);
        boolean existed = Files.exists(settings.dataDir());
        boolean walDirExisted = settings.walDir().map(Files::exists).orElse(true);
        try {
            Files.createDirectories(work);
            DataDirectory.force(settings.dataDir());
            delete(work.resolve("member")); // left by an interrupted restore
            if (!settings.skipHashCheck()) {
                SnapshotChecksum.check(settings.snapshot(), progress);
            }
            try (BoltFile file = BoltFile.open(settings.snapshot())) {
                write(file, cluster, work);
            }
            Files.move(work.resolve("member"), settings.dataDir().resolve("member"), StandardCopyOption.ATOMIC_MOVE);
            delete(work);
            DataDirectory.force(settings.dataDir());
        } catch (IOException | StartException | RuntimeException failure) {
            // After a failed retry the interrupted restore is still incomplete.
            delete(retry ? work.resolve("member") : work);
            if (logElsewhere != null) {
                delete(logElsewhere);
            }
            if (!walDirExisted) {
                Files.deleteIfExists(settings.walDir().orElseThrow());
            }
            if (!existed) {
                Files.deleteIfExists(settings.dataDir());
            }
            throw failure;
        } finally {
            progress.end();
        }
        LOG.info("restored snapshot path={} dataDir={}", settings.snapshot(), settings.dataDir());
    }

    private void write(BoltFile file, InitialCluster cluster, Path work) throws IOException, StartException {
        List<Member> members = members(cluster);
        List<Long> voters = members.stream().map(Member::id).toList();
        long index = members.size();
        long self = members.stream()
                .filter(member -> member.name().equals(settings.name()))
                .findFirst()
                .orElseThrow()
                .id();
        // What is within the directory of the member itself is where the log is without the option.
        Optional<Path> walDir = settings.walDir()
                .filter(dir -> !DataDirectory.isWithin(dir, settings.dataDir().resolve("member")));
        try (DataDirectory data = DataDirectory.open(work)) {
            data.keepLogIn(walDir, self);
            if (walDir.isPresent()) {
                logElsewhere = data.log().toRealPath();
            }
            try (KvEngine engine = RocksEngine.open(data.state(), EngineConfig.DEFAULT)) {
                progress.begin("restoring", file.totalBytes());
                StateMachine.restore(engine, file, members, settings.bumpRevision(), index, TERM, progress::at);
                RaftSeed.write(
                        data.raft(), voters, index, TERM, directory -> engine.checkpoint(Applier.stateIn(directory)));
            }
            new Identity(ClusterIds.ofCluster(voters), self).write(data);
            if (logElsewhere != null) {
                leadToLog(data, logElsewhere);
            }
        }
    }

    /** A log within the data directory is found also when that is moved, or mounted elsewhere: by a link from where it will be. */
    private void leadToLog(DataDirectory data, Path log) throws IOException {
        Path root = settings.dataDir().toRealPath();
        if (log.startsWith(root)) {
            Files.delete(data.log());
            Files.createSymbolicLink(data.log(), root.resolve("member/raft").relativize(log));
            DataDirectory.force(data.raft());
        }
    }

    private static List<Member> members(InitialCluster cluster) {
        List<Member> members = new ArrayList<>();
        cluster.peerUrlsByName().forEach((name, urls) -> {
            List<String> texts = urls.stream().map(URI::toString).toList();
            members.add(new Member(ClusterIds.ofInitialMember(texts, cluster.token()), name, texts, List.of(), false));
        });
        members.sort(Comparator.comparing(Member::id, Long::compareUnsigned));
        return members;
    }

    private static boolean isFree(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return true;
        }
        if (!Files.isDirectory(directory)) {
            return false;
        }
        try (var files = Files.list(directory)) {
            return files.allMatch(DataDirectory.restoreDirectory(directory)::equals);
        }
    }

    private static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (var files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
