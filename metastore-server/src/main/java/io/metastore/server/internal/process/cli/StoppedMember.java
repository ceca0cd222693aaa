package io.metastore.server.internal.process.cli;

import io.metastore.raft.RaftFiles;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.DataFiles;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.LogLocation;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.member.timeline.TimelineFile;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.server.internal.replication.Applier;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.StateExcerpt;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The position of the data in a stopped member's directory. Reading it creates and changes no file.
 *
 * @param name empty if the stored state does not list the member yet
 * @param history null below feature level 4, and in a restored directory before its first start
 * @param digest of the snapshot from which it was restored together with other members, or 0
 * @param term the term of the entry at {@code lastIndex}
 * @param lastIndex the last entry of the log or snapshot, whether or not it is committed
 * @param appliedIndex the last entry that the stored state includes
 * @param revision the revision at {@code appliedIndex}; later entries can only raise it
 * @param removed whether it has that mark, or its own state has applied its removal
 * @param marks its stop marks, with their reasons
 * @param forced whether its latest start had {@code --force-new-cluster}
 */
record StoppedMember(
        Identity identity,
        String name,
        @Nullable TimelineClaim history,
        long digest,
        long term,
        long lastIndex,
        long appliedIndex,
        long revision,
        boolean removed,
        Map<StopMark, String> marks,
        boolean forced) {

    /** @param walDir replaces the directory's link to its log, if the log's disk is mounted elsewhere */
    @SuppressWarnings("try") // the locks are only held
    static StoppedMember read(Path dataDir, Optional<Path> walDir) throws IOException, StartException {
        Path member = requireMember(dataDir);
        Identity.Stored stored = Identity.load(member.resolve("identity"));
        long id = stored.identity().memberId();
        Path log = logOf(member, walDir, id);
        // A copy of a data directory can link to the log of a running member.
        try (FileChannel ofMember = lock(member);
                FileChannel ofLog = lock(log)) {
            RaftFiles raft = RaftFiles.read(member.resolve("raft"), log);
            StateExcerpt state = newestState(member, raft);
            long applied = StateMachine.appliedIndexOf(state);
            if (applied > raft.lastIndex()) {
                throw new IOException(String.format(
                        Locale.ROOT,
                        "the state holds entries up to %d, but the raft log in %s ends with entry %d",
                        applied,
                        log,
                        raft.lastIndex()));
            }
            MemberStore members = new MemberStore(state.rows());
            Map<StopMark, String> marks = StopMark.reasonsIn(member);
            return new StoppedMember(
                    stored.identity(),
                    members.find(id).map(Member::name).orElse(""),
                    stored.format() < FeatureLevel.HISTORY_IDENTITY ? null : historyOf(member, members),
                    Origin.digestsIn(member).shown(),
                    raft.lastTerm(),
                    raft.lastIndex(),
                    applied,
                    MvccStore.revisionOf(state),
                    marks.containsKey(StopMark.REMOVED) || members.wasRemoved(id),
                    marks,
                    Files.exists(member.resolve("forced")));
        }
    }

    private static Path requireMember(Path dataDir) throws IOException {
        Path member = dataDir.resolve("member");
        try {
            Files.size(member.resolve("identity")); // unlike exists(), it reports a denied access
            return member;
        } catch (NoSuchFileException none) {
            throw new IOException(whyNoMember(dataDir), none);
        }
    }

    private static String whyNoMember(Path dataDir) {
        if (!Files.isDirectory(dataDir)) {
            return "there is no directory " + dataDir;
        }
        if (DataDirectory.belongsToEtcd(dataDir)) {
            return dataDir + " holds the data of an etcd: use etcd's own tools";
        }
        if (Files.exists(DataDirectory.restoreDirectory(dataDir))) {
            return dataDir + " holds an incomplete snapshot restore";
        }
        if (Files.exists(dataDir.resolve("member/raft"))) {
            return dataDir + " has a raft log, but has lost the file member/identity";
        }
        return Files.exists(dataDir.resolve("identity"))
                ? dataDir + " is a member directory: pass a directory that has it under the name member"
                : "there is no member data in " + dataDir;
    }

    private static Path logOf(Path member, Optional<Path> walDir, long id) throws IOException {
        Path log = member.resolve("raft/log");
        if (walDir.isPresent() && !DataFiles.isWithin(walDir.get(), member)) {
            return Files.isSymbolicLink(log)
                    ? LogLocation.under(walDir.get(), log)
                    : walDir.get().resolve(Long.toHexString(id));
        }
        if (Files.isSymbolicLink(log) && Files.notExists(log)) {
            throw new IOException("the raft log is not there: %s links to %s; mount that disk, or pass --wal-dir"
                    .formatted(log, Files.readSymbolicLink(log)));
        }
        return log;
    }

    /** Takes a shared lock, which needs no write access, and keeps a member from starting during the read. */
    private static @Nullable FileChannel lock(Path directory) throws IOException {
        Path file = directory.resolve("lock");
        if (Files.notExists(file)) {
            return null;
        }
        FileChannel channel = FileChannel.open(file);
        boolean locked = false;
        try {
            locked = channel.tryLock(0, Long.MAX_VALUE, true) != null;
        } catch (OverlappingFileLockException ignored) {
            // A member in this process holds it.
        } finally {
            if (!locked) {
                channel.close();
            }
        }
        if (!locked) {
            throw new IOException(directory + " is in use: stop the member first");
        }
        return channel;
    }

    /** A start loads the snapshot if it is ahead of the database. The memory engine has no database. */
    private static StateExcerpt newestState(Path member, RaftFiles raft) {
        Path database = member.resolve("state");
        StateExcerpt state = Files.notExists(database.resolve("CURRENT"))
                ? new StateExcerpt(new MemoryEngine())
                : KvEngine.excerpt(database);
        return StateMachine.appliedIndexOf(state) >= raft.snapshotIndex()
                ? state
                : KvEngine.excerpt(Applier.stateIn(raft.snapshot().orElseThrow()));
    }

    private static @Nullable TimelineClaim historyOf(Path member, MemberStore members) throws StartException {
        TimelineClaim claim = new TimelineFile(member.resolve("history")).read();
        return claim != null && claim.committed()
                ? claim
                : members.levels()
                        .history()
                        .map(known -> new TimelineClaim(known, true))
                        .orElse(null);
    }
}
