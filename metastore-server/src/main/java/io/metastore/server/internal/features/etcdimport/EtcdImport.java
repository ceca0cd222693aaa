package io.metastore.server.internal.features.etcdimport;

import io.metastore.raft.DirectoryLock;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.DataFiles;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.StagedMember;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the data directory of a stopped etcd in place. The new member directory is built in {@code importing/}; two
 * renames then put it in place of etcd's, which is kept unchanged. An interrupted import starts over.
 */
public final class EtcdImport {
    static final String ORIGINAL = "member.etcd";
    private static final Logger LOG = LoggerFactory.getLogger(EtcdImport.class);

    private final Path dataDir;
    private final Optional<Path> walDir;
    private final Path member;
    private final Path original;
    private final Path staging;
    private final Progress progress = Progress.inLog();

    public EtcdImport(Path dataDir, Optional<Path> walDir) {
        this.dataDir = dataDir;
        this.walDir = walDir;
        this.member = dataDir.resolve("member");
        this.original = dataDir.resolve(ORIGINAL);
        this.staging = dataDir.resolve("importing");
    }

    /**
     * Imports the data directory if it is etcd's.
     *
     * @throws StartException if that is unsafe or fails; etcd's files are unchanged
     */
    public static void runIfNeeded(ServerConfig config) throws StartException {
        EtcdImport task = new EtcdImport(config.dataDir(), config.walDir());
        if (!DataDirectory.belongsToEtcd(config.dataDir()) && !task.isBetweenRenames()) {
            return;
        }
        try {
            task.run();
        } catch (IOException failure) {
            throw task.refusal(DataFiles.reasonOf(failure), failure);
        } catch (NoClassDefFoundError missing) {
            throw task.refusal(
                    "an import needs org.rocksdb:rocksdbjni with either storage engine: " + missing, missing);
        } catch (EngineException | UncheckedIOException failure) {
            throw task.refusal(String.valueOf(failure.getMessage()), failure);
        }
    }

    private StartException refusal(String reason, Throwable cause) {
        return new StartException("cannot import etcd's data directory " + dataDir + ": " + reason, cause);
    }

    /** Runs the checks of an import and writes nothing. */
    public ImportCheck.Result check() throws IOException {
        if (!DataDirectory.belongsToEtcd(dataDir)) {
            throw new IOException(dataDir + " is not an etcd data directory");
        }
        try (EtcdWal wal = openWal();
                BoltFile file = BoltFile.open(member.resolve("snap/db"))) {
            return ImportCheck.run(wal, file, member.resolve("snap"), progress);
        }
    }

    private EtcdWal openWal() throws IOException {
        return EtcdWal.open(walDir.orElse(member.resolve("wal")));
    }

    private boolean isBetweenRenames() {
        return !Files.exists(member) && Files.exists(original) && Files.exists(staging.resolve("member"));
    }

    private void run() throws IOException, StartException {
        Files.createDirectories(staging);
        try (DirectoryLock lock = DirectoryLock.tryAcquire(staging)) {
            if (lock == null) {
                throw new IOException("another process is importing it");
            }
            if (isBetweenRenames()) {
                rename(original, member);
            }
            if (Files.exists(original)) {
                throw new IOException(original + " is left from an earlier import: move it elsewhere");
            }
            StagedMember staged = new StagedMember(staging, dataDir, walDir);
            try {
                staged.discard();
                convert(staged);
            } finally {
                if (!isBetweenRenames()) {
                    staged.discard();
                    FileTrees.delete(staging);
                }
            }
        }
    }

    private void convert(StagedMember staged) throws IOException, StartException {
        try (EtcdWal wal = openWal();
                BoltFile file = BoltFile.open(member.resolve("snap/db"))) {
            LOG.info("importing etcd data directory dataDir={} bytes={}", dataDir, file.totalBytes());
            ImportCheck.Result checked = ImportCheck.run(wal, file, member.resolve("snap"), progress);
            staged.write(
                    OptionalLong.empty(),
                    file,
                    checked.identity(),
                    checked.members(),
                    checked.bumpRevision(),
                    progress);
            try (DataDirectory data = DataDirectory.open(staging)) {
                checked.identity().write(data); // this release starts the member, so its level applies
                data.marks().noteImported();
            }
            Fsync.force(staging);
            Fsync.force(dataDir);
            rename(member, original);
            rename(staging.resolve("member"), member);
            LOG.info(
                    "imported etcd data directory clusterId={} original={}",
                    Long.toHexString(checked.identity().clusterId()),
                    original);
        }
    }

    private void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        Fsync.force(dataDir);
    }
}
