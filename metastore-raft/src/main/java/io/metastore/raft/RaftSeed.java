package io.metastore.raft;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import io.metastore.raft.internal.io.Fsync;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotManifest;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Creates the Raft files for a state that no log produced, such as a restored backup: a snapshot, a log that starts
 * after it, and a vote in its term. Members that join later therefore receive the snapshot instead of replaying an
 * incomplete log.
 */
public final class RaftSeed {
    private static final Path STATE = Path.of("state");

    private RaftSeed() {}

    /** Writes the state as {@link ReplicatedStateMachine#save} would. */
    public interface State {
        void save(Path directory) throws IOException;
    }

    /** Whether the member is still in term 1. After a seed in that term, it has then never known a leader. */
    public static boolean isInFirstTerm(Path dir) throws IOException {
        Vote vote = Vote.read(Directories.meta(dir));
        return vote != null && vote.term() == 1;
    }

    /** The directory that {@link State#save} has written, while a seeded member has known no leader. */
    public static Optional<Path> unusedState(Path dir) throws IOException {
        if (!isInFirstTerm(dir)) {
            return Optional.empty();
        }
        try (Stream<Path> snapshots = Files.list(Directories.snapshot(dir))) {
            return snapshots
                    .filter(path -> path.getFileName().toString().startsWith(Snapshot.JRAFT_SNAPSHOT_PREFIX))
                    .findFirst()
                    .map(snapshot -> snapshot.resolve(STATE));
        }
    }

    /**
     * Writes the files durably; they must not exist yet.
     *
     * @param dir a member's directory of Raft files
     * @param voters ids of the members of the cluster; all of them must begin with the same state, index and term
     * @param index the applied index of the state, at least 1
     */
    public static void write(Path dir, Collection<Long> voters, long index, long term, State state) throws IOException {
        Directories.create(dir);
        Path snapshot =
                Files.createDirectories(Directories.snapshot(dir).resolve(Snapshot.JRAFT_SNAPSHOT_PREFIX + index));
        state.save(Files.createDirectories(snapshot.resolve(STATE)));
        Map<String, SnapshotManifest.Content> files = new HashMap<>();
        for (Path file : SnapshotManifest.filesIn(snapshot, STATE)) {
            Fsync.force(file);
            files.put(SnapshotManifest.nameOf(snapshot, file), SnapshotManifest.Content.of(file));
        }
        new SnapshotManifest(index, term, files).write(snapshot);
        SnapshotMeta.Builder meta =
                SnapshotMeta.newBuilder().setLastIncludedIndex(index).setLastIncludedTerm(term);
        voters.forEach(voter -> meta.addPeers(PeerIds.of(voter).toString()));
        SnapshotFiles.writeMeta(snapshot, meta.build());
        Directories.forceAll(snapshot);
        Fsync.force(Directories.snapshot(dir));

        try (SegmentedLog log = SegmentedLog.open(Directories.log(dir), LogOptions.DEFAULT, false)) {
            log.reset(index + 1);
        }
        new Vote(term, PeerId.emptyPeer().toString()).write(Directories.meta(dir), true);
    }
}
