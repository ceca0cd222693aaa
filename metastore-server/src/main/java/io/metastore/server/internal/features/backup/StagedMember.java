package io.metastore.server.internal.features.backup;

import io.metastore.raft.RaftSeed;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.DataFiles;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.LogLocation;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.replication.Applier;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
    private final Optional<Path> walDir;

    public StagedMember(Path staging, Path dataDir, Optional<Path> walDir) {
        this.staging = staging;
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
        }
    }

    /** Deletes the files of a failed or interrupted attempt, including its log if that is in the WAL directory. */
    public void discard() throws IOException {
        Path link = staging.resolve("member/raft/log");
        if (walDir.isPresent() && Files.isSymbolicLink(link) && Files.isDirectory(link)) {
            Path log = LogLocation.under(walDir.get(), link);
            if (Files.isDirectory(log) && Files.isSameFile(log, link)) {
                FileTrees.delete(log);
            }
        }
        FileTrees.delete(staging.resolve("member"));
    }
}
