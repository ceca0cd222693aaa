package io.metastore.server.internal.base.data;

import io.metastore.raft.DirectoryLock;
import io.metastore.server.data.StartException;
import io.metastore.server.data.StartException.Kind;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A member's data directory, locked by one process at a time. docs/internals/storage-format.md lists its files. */
public final class DataDirectory implements AutoCloseable {
    private static final String IDENTITY = "identity";

    private final Path member;
    private final DirectoryLock lock;
    private final LogLocation logLocation;
    private final StartMarks marks;

    private DataDirectory(Path member, DirectoryLock lock) {
        this.member = member;
        this.lock = lock;
        this.logLocation = new LogLocation(member);
        this.marks = new StartMarks(member);
    }

    /**
     * Creates the directory if needed, restricts it to its owner if permitted, and locks it.
     * @throws StartException if another process holds it, it belongs to etcd, a restore into it is
     * incomplete, or it is not writable
     */
    public static DataDirectory open(Path directory) throws StartException {
        DirectoryChecks.requireDecoded(directory);
        Path member = directory.resolve("member");
        boolean initialized = Files.exists(member.resolve(IDENTITY));
        if (!initialized) {
            DirectoryChecks.requireNoOtherData(directory, member);
        }
        DirectoryChecks.requireNotEmptied(member.resolve("state"));
        try {
            DataFiles.createDirectories(directory);
            DataFiles.restrictToOwner(directory);
            Files.createDirectories(member);
            DataFiles.restrictToOwner(member);
            DirectoryLock lock = lock(member, directory);
            try {
                if (initialized) {
                    EtcdGuard.install(member, false); // earlier versions wrote none
                }
            } catch (IOException failure) {
                lock.close();
                throw failure;
            }
            return new DataDirectory(member, lock);
        } catch (IOException failure) {
            throw new StartException(
                    "cannot use data directory %s: %s".formatted(directory, DataFiles.reasonOf(failure)), failure);
        }
    }

    /** Locks the whole directory, because the lock of {@link #open} is in the part that a restore replaces. */
    public static DirectoryLock lockForRestore(Path directory) throws IOException, StartException {
        DataFiles.createDirectories(directory);
        return lock(directory, directory);
    }

    private static DirectoryLock lock(Path part, Path directory) throws IOException, StartException {
        DirectoryLock lock = DirectoryLock.tryAcquire(part);
        if (lock == null) {
            throw new StartException(
                    Kind.DIRECTORY_IN_USE, "data directory %s is in use by another process".formatted(directory), null);
        }
        return lock;
    }

    /** Whether the directory holds etcd's data and no MetaStore member. */
    public static boolean belongsToEtcd(Path directory) {
        Path member = directory.resolve("member");
        return !Files.exists(member.resolve(IDENTITY)) && EtcdGuard.hasEtcdData(member);
    }

    /** Whether the directory holds a member, although someone has deleted the files that would hold an etcd's data. */
    public static boolean isReset(Path directory) {
        Path member = directory.resolve("member");
        return Files.exists(member.resolve(IDENTITY)) && EtcdGuard.isReset(member);
    }

    /** Refuses to serve keys that a script has tried to delete. */
    public void requireNotReset() throws StartException {
        if (isReset(directory())) {
            throw new StartException(String.format(
                    "%s was emptied, as to reset an etcd, but this member's data is still in %s. To start without that data, move"
                            + " %2$s aside. To keep it, create the empty file %s",
                    member.resolve("wal"), member, EtcdGuard.placeholderIn(member)));
        }
    }

    /** The staging directory of a snapshot restore. No new member starts in a data directory that has one. */
    public static Path restoreDirectory(Path directory) {
        return directory.resolve("restoring");
    }

    /** The path that {@code --data-dir} names. */
    public Path directory() {
        return member.resolve("..").normalize();
    }

    public Path state() {
        return member.resolve("state");
    }

    public Path raft() {
        return logLocation.raft();
    }

    /**
     * The Raft log directory, which may be a symlink.
     */
    public Path log() {
        return logLocation.log();
    }

    public Path history() {
        return member.resolve("history");
    }

    /** The placement of the Raft log, whose lock this directory releases when it closes. */
    public LogLocation logLocation() {
        return logLocation;
    }

    /** The files that record what earlier starts have done. */
    public StartMarks marks() {
        return marks;
    }

    Path identityFile() {
        return member.resolve(IDENTITY);
    }

    Path root() {
        return member;
    }

    /**
     * Whether a member has ever started in this directory.
     */
    public boolean isFounded() {
        return Files.exists(identityFile());
    }

    /**
     * Renames the member's directory, so that the data directory is empty. This object then only holds the old locks.
     *
     * @return the new name
     */
    public Path setAside() throws IOException {
        return moveTo(DataFiles.unusedSibling(member));
    }

    /** Like {@link #setAside}, for a removed member. It deletes the files of the one before, so that repeated replacements do not fill the disk. */
    public Path setAsideAsRemoved() throws IOException {
        Path aside = member.resolveSibling("member.removed");
        logLocation.deleteSetAsideLog(aside);
        FileTrees.delete(aside);
        return moveTo(aside);
    }

    private Path moveTo(Path aside) throws IOException {
        Files.move(member, aside);
        Fsync.force(aside.resolve(".."));
        logLocation.setAside(aside);
        return aside;
    }

    /**
     * Whether the member may have taken part in Raft. Its log is created, empty, before it does.
     */
    public boolean hasLog() {
        return Files.exists(raft());
    }

    @Override
    public void close() throws IOException {
        logLocation.unlock();
        lock.close();
    }
}
