package io.metastore.server.internal.features.backup;

import io.metastore.raft.RaftSeed;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.DataFiles;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.replication.Applier;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.internal.Fsync;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Builds a member directory from an etcd database in a staging directory, ready to be renamed into the data directory. */
public final class StagedMember {
    /** The initial Raft term. etcdutl's restore writes one log entry per member with this term. */
    private static final long TERM = 1;

    /**
     * The Raft snapshot of a file up to this size is in the memory engine's format, which a member can load without RocksDB.
     * That takes a copy instead of hard links, so it is limited to twice what such a member holds by default.
     */
    private static final long PORTABLE_BYTES = 128L << 20;

    private final Path staging;
    private final Path dataDir;
    private final Optional<Path> walDir;

    public StagedMember(Path staging, Path dataDir, Optional<Path> walDir) {
        this.staging = staging;
        this.dataDir = dataDir;
        // A WAL directory inside the member directory means the default location.
        this.walDir = walDir.filter(dir -> !DataFiles.isWithin(dir, dataDir.resolve("member")));
    }

    /**
     * Writes the state, the Raft files and the identity.
     *
     * @param heapBytes the share of the memory engine, which then builds the state; empty for RocksDB
     * @param bumpRevision as in etcdutl; unless it is 0, the cluster also skips revisions before it first serves
     */
    public void write(
            OptionalLong heapBytes,
            BoltFile file,
            Identity identity,
            List<Member> members,
            OptionalLong bumpRevision,
            Progress progress)
            throws IOException, StartException {
        List<Long> voters = members.stream()
                .filter(member -> !member.learner())
                .map(Member::id)
                .toList();
        long index = members.size();
        Origin origin = Origin.of(file, System.currentTimeMillis());
        try (DataDirectory data = DataDirectory.open(staging)) {
            data.logLocation().keepIn(walDir, identity.memberId());

            try (KvEngine engine = heapBytes.isPresent()
                    ? new MemoryEngine()
                    : RocksEngine.open(data.state(), OfflineBudget.engine())) {
                progress.begin("restoring", file.totalBytes());
                StateMachine.restore(engine, file, members, origin.added(bumpRevision), index, TERM, bytes -> {
                    heapBytes.ifPresent(share -> HeapSpaceGuard.requireFit(engine, share, "the backup"));
                    progress.at(bytes);
                });
                RaftSeed.write(data.raft(), voters, index, TERM, directory -> {
                    if (file.totalBytes() <= PORTABLE_BYTES) {
                        MemoryEngine.checkpointOf(engine, Applier.stateIn(directory));
                    } else {
                        engine.checkpoint(Applier.stateIn(directory));
                    }
                });
            }
            origin.toMarker(bumpRevision).write(Origin.fileIn(staging.resolve("member")));
            identity.write(data, Identity.NEVER_STARTED);
            if (walDir.isPresent()) {
                data.logLocation().assignTo(dataDir.toRealPath().resolve("member"));
                relinkLog(data);
            }
        }
    }

    /** Links a log inside the data directory relative to the link's final location, so that the directory can move. */
    private void relinkLog(DataDirectory data) throws IOException {
        Path log = data.log().toRealPath();
        if (log.startsWith(dataDir.toRealPath())) {
            Path link = Files.createSymbolicLink(
                    data.raft().resolve("log.tmp"), finalRaftDir().relativize(log));
            Files.move(link, data.log(), StandardCopyOption.ATOMIC_MOVE);
            Fsync.force(data.raft());
        }
    }

    private Path finalRaftDir() throws IOException {
        return dataDir.toRealPath().resolve("member/raft");
    }

    /** Deletes the files of a failed or interrupted attempt, including its log in the WAL directory. */
    public void discard() throws IOException {
        Path link = staging.resolve("member/raft/log");
        if (Files.isSymbolicLink(link)) {
            Path log = finalRaftDir().resolve(Files.readSymbolicLink(link)).normalize();
            if (Files.isDirectory(log)) {
                FileTrees.delete(log);
            }
        }
        FileTrees.delete(staging.resolve("member"));
    }
}
