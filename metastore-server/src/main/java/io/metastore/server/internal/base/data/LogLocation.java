package io.metastore.server.internal.base.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.raft.DirectoryLock;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.storage.internal.AtomicFile;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Places a member's Raft log under {@code --wal-dir}, links it from the data directory, and locks it there. */
public final class LogLocation {
    private static final Logger LOG = LoggerFactory.getLogger(LogLocation.class);

    /** The file in a linked log that has its {@link Owner}, one path per line. */
    private static final String OWNER = "owner";

    /** The member directory that last used a log, and where that log was. */
    private record Owner(Path member, Path log) {}

    private final Path member;
    private final Path raft;
    private final Path log;

    /** Held only if the Raft log is in a separate WAL directory. */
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

    /**
     * On the first start, places the Raft log in a per-member subdirectory of {@code walDir} and
     * symlinks it from the data directory.
     * @param walDir the parent of members' log directories; empty to leave the log where it is
     * @throws StartException if the log is already elsewhere, is in use, or its disk is missing
     */
    public void keepIn(Optional<Path> walDir, long memberId) throws StartException {
        try {
            if (Files.isSymbolicLink(log) && !Files.isDirectory(log)) {
                throw new StartException("the raft log is not there: %s links to %s, which is missing"
                        .formatted(log, Files.readSymbolicLink(log)));
            }
            if (walDir.isPresent() && !isInside(walDir.get())) {
                Path logDir = walDir.get().toAbsolutePath().normalize().resolve(Long.toHexString(memberId));
                if (!Files.exists(log)) {
                    linkLogTo(logDir);
                } else if (!isLogIn(logDir)
                        && !isLogIn(logDir.resolveSibling(log.toRealPath().getFileName()))) {
                    // The second name is that of the member's former ID, if it was forced after its removal.
                    throw new StartException("--wal-dir cannot be changed: the raft log of this member is in %s"
                                    .formatted(log.toRealPath())
                            + "; to move it, move that directory to %s, which must not exist yet,".formatted(logDir)
                            + " and put a link to it at %s".formatted(log));
                }
            }
            if (Files.isSymbolicLink(log)) {
                lockLog();
                assignTo(member.toRealPath());
            }
        } catch (IOException failure) {
            throw unusable(failure);
        }
    }

    /**
     * Refuses a copy of a data directory that still links to the original's log. A directory that was moved passes, because
     * nothing at its former path links to the log.
     */
    void requireOwn() throws IOException, StartException {
        Owner owner = owner().orElse(null);
        if (owner != null && isLogIn(new LogLocation(owner.member).log) && !isThisMember(owner)) {
            throw linkedCopy(owner, "If this directory replaces the original, rename the original");
        }
    }

    /**
     * Refuses a force on another directory's log, even if that directory is gone. A copy looks like a moved directory once its
     * original is moved aside, and a force is how a copy is tested.
     */
    public void requireOwnToForce() throws StartException {
        try {
            Owner owner = owner().orElse(null);
            if (owner != null && isLogIn(owner.log) && !isThisMember(owner)) {
                throw linkedCopy(owner, "If this directory is the original, delete " + owner.log.resolve(OWNER));
            }
        } catch (IOException failure) {
            throw unusable(failure);
        }
    }

    /** A link at the owner's path may lead here. */
    private boolean isThisMember(Owner owner) throws IOException {
        return Files.exists(owner.member) && Files.isSameFile(owner.member, member);
    }

    private StartException linkedCopy(Owner owner, String otherwise) throws IOException {
        return new StartException(String.format(
                "the raft log in %s belongs to the data directory %s, of which this one is a copy. Copy the log too, and"
                        + " point the link %s at that copy. %s",
                log.toRealPath(), owner.member.getParent(), log, otherwise));
    }

    private static StartException unusable(IOException failure) {
        return new StartException("cannot use the raft log directory: " + DataFiles.reasonOf(failure), failure);
    }

    private Optional<Owner> owner() throws IOException {
        if (!Files.isSymbolicLink(log) || !Files.isRegularFile(log.resolve(OWNER))) {
            return Optional.empty();
        }
        try {
            List<String> paths = Files.readAllLines(log.resolve(OWNER));
            return paths.size() == 2
                    ? Optional.of(new Owner(Path.of(paths.getFirst()), Path.of(paths.getLast())))
                    : Optional.empty();
        } catch (InvalidPathException | CharacterCodingException corrupt) {
            return Optional.empty(); // the next start replaces the file
        }
    }

    /** Records the member directory to which a linked log belongs. A full disk does not prevent a start. */
    public void assignTo(Path memberDirectory) {
        try {
            Owner owner = new Owner(memberDirectory, log.toRealPath());
            if (!owner().equals(Optional.of(owner))) {
                AtomicFile.replace(log.resolve(OWNER), (owner.member + "\n" + owner.log + "\n").getBytes(UTF_8));
            }
        } catch (IOException failure) {
            LOG.warn("cannot record the owner of the raft log dir={} error={}", log, DataFiles.reasonOf(failure));
        }
    }

    private boolean isLogIn(Path directory) throws IOException {
        return Files.isDirectory(directory) && Files.isSameFile(log, directory);
    }

    /** member/wal is etcd's default, so a WAL directory inside the member directory selects the default location. */
    private boolean isInside(Path walDir) {
        return DataFiles.isWithin(walDir, member);
    }

    private void linkLogTo(Path logDir) throws IOException, StartException {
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
        // A relative link to a log inside the data directory survives moving or remounting that directory.
        Path target = logDir.toRealPath();
        boolean insideDataDir = target.startsWith(raft.resolve("../..").toRealPath());
        Files.createSymbolicLink(log, insideDataDir ? raft.toRealPath().relativize(target) : logDir);
        Fsync.force(raft);
    }

    private static boolean isInUse(Path logDir) throws IOException {
        if (!Files.isDirectory(logDir)) {
            return false;
        }
        try (Stream<Path> files = Files.list(logDir)) {
            return files.findAny().isPresent();
        }
    }

    /** Locks the log itself, because a copy of this data directory links to the same log. */
    private void lockLog() throws IOException, StartException {
        DirectoryLock held = DirectoryLock.tryAcquire(log);
        if (held == null) {
            throw new StartException("the raft log in %s is in use by another process".formatted(log.toRealPath()));
        }
        lock = held;
    }

    /**
     * Renames a linked log, because the next member may have the same ID, and so the same directory under --wal-dir.
     *
     * @param aside the new name of the member's directory
     */
    void setAside(Path aside) throws IOException {
        Path link = aside.resolve(member.relativize(log));
        if (Files.isSymbolicLink(link) && Files.isDirectory(link)) {
            Path linked = link.toRealPath();
            Path renamed = Files.move(linked, DataFiles.unusedSibling(linked));
            Fsync.force(renamed.resolve(".."));
            Files.delete(link);
            Files.createSymbolicLink(link, renamed);
            Fsync.force(aside.resolve("raft"));
            new LogLocation(aside).assignTo(aside.toRealPath());
        }
    }

    /** Deletes a linked log that {@link #setAside} has renamed. A log under any other name may be in use. */
    void deleteSetAsideLog() throws IOException {
        if (Files.isSymbolicLink(log)
                && Files.isDirectory(log)
                && log.toRealPath().toString().matches(".*\\.old-[0-9]+")) {
            FileTrees.delete(log.toRealPath());
        }
    }

    void unlock() throws IOException {
        DirectoryLock held = lock;
        if (held != null) {
            held.close();
        }
    }
}
