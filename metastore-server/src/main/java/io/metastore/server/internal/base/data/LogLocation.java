package io.metastore.server.internal.base.data;

import io.metastore.raft.DirectoryLock;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a member's Raft log under {@code --wal-dir}, locks it, and links it from the data directory.
 *
 * <p>The flag says where the log is, at every start. The link of a copied data directory still leads to the original's
 * log, so only its last name counts. That name is the member's ID at its first start, unless the log was set aside.
 */
public final class LogLocation {
    private final Path member;
    private final Path raft;
    private final Path log;

    /** Held once the link leads to the log that {@code --wal-dir} names. */
    private volatile @Nullable DirectoryLock lock;

    LogLocation(Path member) {
        this.member = member;
        this.raft = member.resolve("raft");
        this.log = raft.resolve("log");
    }

    Path raft() {
        return raft;
    }

    Path log() {
        return log;
    }

    /** The directory under {@code walDir} that corresponds to a link to a log. It may not exist. */
    public static Path under(Path walDir, Path link) throws IOException {
        return walDir.toAbsolutePath()
                .normalize()
                .resolve(Files.readSymbolicLink(link).getFileName());
    }

    /** Corrects the link of a member that was written elsewhere, and has just been moved into its data directory. */
    public static void relink(Path dataDir, Optional<Path> walDir) throws IOException, StartException {
        LogLocation location = new LogLocation(dataDir.resolve("member"));
        try {
            location.attach(walDir);
        } finally {
            location.unlock();
        }
    }

    /**
     * If the member has a separate log and {@code walDir} has it, locks that log and points the link at it. A missing log
     * is no error yet, because the member may be about to be replaced.
     *
     * @throws StartException if {@code walDir} is empty although the member has a separate log, or that log is in use
     */
    public void attach(Optional<Path> walDir) throws IOException, StartException {
        if (lock != null || !Files.isSymbolicLink(log)) {
            return;
        }
        if (!isSeparate(walDir)) {
            throw new StartException(String.format(
                    "this member has a separate raft log, so it needs --wal-dir. That log was last in %s. If this data"
                            + " directory is a copy, copy the log too, and pass the parent directory of that copy",
                    raft.resolve(Files.readSymbolicLink(log)).normalize()));
        }
        Path logDir = under(walDir.orElseThrow(), log);
        if (Files.isDirectory(logDir)) {
            lockAndLink(logDir);
        }
    }

    /**
     * Like {@link #attach}, but requires the log. On the first start, creates its directory.
     *
     * @param walDir the parent of members' log directories; empty for a log in the data directory
     */
    public void keepIn(Optional<Path> walDir, long memberId) throws StartException {
        try {
            attach(walDir);
            if (lock != null || !isSeparate(walDir)) {
                return;
            }
            if (Files.isSymbolicLink(log)) {
                throw new StartException(String.format(
                        "the raft log is not there: --wal-dir names %s, which is missing. The log was last in %s",
                        under(walDir.orElseThrow(), log),
                        raft.resolve(Files.readSymbolicLink(log)).normalize()));
            }
            Path logDir = walDir.orElseThrow().toAbsolutePath().normalize().resolve(Long.toHexString(memberId));
            if (Files.exists(log)) {
                throw new StartException(String.format(
                        "the raft log is in the data directory: omit --wal-dir, or move %s to %s, which must not exist yet",
                        log, logDir));
            }
            create(logDir);
            lockAndLink(logDir);
        } catch (IOException failure) {
            throw new StartException("cannot use the raft log directory: " + DataFiles.reasonOf(failure), failure);
        }
    }

    /** member/wal is etcd's default, so a WAL directory inside the member directory selects the default location. */
    private boolean isSeparate(Optional<Path> walDir) {
        return walDir.isPresent() && !DataFiles.isWithin(walDir.get(), member);
    }

    private void create(Path logDir) throws IOException, StartException {
        DirectoryChecks.requireDecoded(logDir);
        if (!Files.exists(raft) && isInUse(logDir)) {
            throw new StartException(
                    "%s holds the raft log of a member whose data directory is missing:".formatted(logDir)
                            + " restore that directory, or move the log aside if the member was removed permanently");
        }
        DataFiles.createDurably(logDir);
        DataFiles.restrictToOwner(logDir);
        DataFiles.createDurably(raft);
        DataFiles.restrictToOwner(raft);
    }

    private static boolean isInUse(Path logDir) throws IOException {
        if (!Files.isDirectory(logDir)) {
            return false;
        }
        try (Stream<Path> files = Files.list(logDir)) {
            return files.findAny().isPresent();
        }
    }

    private void lockAndLink(Path logDir) throws IOException, StartException {
        lock = DirectoryLock.tryAcquire(logDir);
        if (lock == null) {
            throw new StartException("the raft log in %s is in use by another process".formatted(logDir));
        }
        // After a rollback, release e43afdd2 would refuse any data directory but the one that it has recorded here.
        Files.deleteIfExists(logDir.resolve("owner"));
        // With a relative link, metastore inspect finds a log that was moved or copied with its data directory.
        Path real = logDir.resolveSibling(".").toRealPath().resolve(logDir.getFileName());
        boolean insideDataDir = real.startsWith(raft.resolve("../..").toRealPath());
        link(log, insideDataDir ? raft.toRealPath().relativize(real) : logDir);
    }

    private static void link(Path link, Path target) throws IOException {
        if (Files.isSymbolicLink(link) && Files.readSymbolicLink(link).equals(target)) {
            return;
        }
        Path next = link.resolveSibling("log.tmp");
        Files.deleteIfExists(next);
        Files.move(Files.createSymbolicLink(next, target), link, StandardCopyOption.ATOMIC_MOVE);
        Fsync.force(link.resolveSibling("."));
    }

    /**
     * Renames a separate log, because the next member may have the same ID, and so the same directory under --wal-dir.
     *
     * @param aside the new name of the member's directory
     */
    void setAside(Path aside) throws IOException {
        if (lock != null) {
            Path link = aside.resolve("raft/log");
            Path linked = link.toRealPath();
            Path renamed = Files.move(linked, DataFiles.unusedSibling(linked));
            Fsync.force(renamed.resolve(".."));
            link(link, renamed);
        }
    }

    /** Deletes a log beside this member's that {@link #setAside} has renamed. A log under any other name may be in use. */
    void deleteSetAsideLog(Path aside) throws IOException {
        Path link = aside.resolve("raft/log");
        if (lock != null && Files.isSymbolicLink(link)) {
            Path renamed = under(log.resolve("..").toRealPath(), link);
            if (renamed.toString().matches(".*\\.old-[0-9]+")) {
                FileTrees.delete(renamed);
            }
        }
    }

    void unlock() throws IOException {
        DirectoryLock held = lock;
        if (held != null) {
            held.close();
        }
    }
}
