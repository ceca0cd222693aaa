package io.metastore.server.data;

import io.metastore.raft.DirectoryLock;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A member's directory, held by one process at a time.
 *
 * <pre>
 * member/lock        locked while a process serves from here
 * member/identity    who this is: cluster id, member id, format
 * member/new         there until the member serves for the first time
 * member/lost        there when a member that was alone has turned out to have lost its data
 * member/snap        an empty file that makes etcd fail here, see {@link EtcdGuard}
 * member/state/      the state database
 * member/raft/       log/, or a link to where it is, meta/, snapshot/
 * restoring/         exists while a snapshot restore is incomplete
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
    private static final String IDENTITY = "identity";
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

    private final Path member;
    private final DirectoryLock lock;
    /** Held where the log is elsewhere. */
    private volatile @Nullable DirectoryLock logLock;

    private DataDirectory(Path member, DirectoryLock lock) {
        this.member = member;
        this.lock = lock;
    }

    /**
     * Makes the directory where it is missing, closes it to others, and locks it.
     *
     * @throws StartException if another process holds it, it belongs to etcd, a restore into it is incomplete, or its
     *     permissions cannot be restricted
     */
    public static DataDirectory open(Path directory) throws StartException {
        Path member = directory.resolve("member");
        boolean founded = Files.exists(member.resolve(IDENTITY));
        if (!founded) {
            requireNoOtherData(directory, member);
        }
        try {
            if (!Files.isDirectory(directory)) { // Java before 17.0.14 would refuse a link to one
                Files.createDirectories(directory);
            }
            requireOwnerOnly(directory);
            Files.createDirectories(member);
            requireOwnerOnly(member);
            DirectoryLock lock = DirectoryLock.tryAcquire(member);
            if (lock == null) {
                throw new StartException("data directory %s is in use by another process".formatted(directory));
            }
            try {
                if (founded) {
                    EtcdGuard.install(member); // earlier versions wrote none
                }
            } catch (IOException failure) {
                lock.close();
                throw failure;
            }
            return new DataDirectory(member, lock);
        } catch (IOException failure) {
            throw new StartException(
                    "cannot use data directory %s: %s".formatted(directory, reasonOf(failure)), failure);
        }
    }

    /** A new member would serve an empty store where the operator expects data. */
    private static void requireNoOtherData(Path directory, Path member) throws StartException {
        if (EtcdGuard.hasEtcdData(member)) {
            throw new StartException(
                    "data directory %s holds the data of an etcd: restore a snapshot of it with metastore snapshot restore"
                            .formatted(directory));
        }
        if (Files.exists(restoreDirectory(directory))) {
            throw new StartException(
                    "data directory %s holds an incomplete snapshot restore: run the restore again, or remove %s to start empty"
                            .formatted(directory, restoreDirectory(directory)));
        }
    }

    /** The staging directory of a snapshot restore. No new member starts in a data directory that has one. */
    public static Path restoreDirectory(Path directory) {
        return directory.resolve("restoring");
    }

    /** The JDK says what happened by the name of the exception. */
    private static String reasonOf(IOException failure) {
        if (failure instanceof AccessDeniedException denied) {
            return "permission denied: " + denied.getFile();
        }
        if (failure instanceof NoSuchFileException missing) {
            return "no such file or directory: " + missing.getFile();
        }
        return failure instanceof FileAlreadyExistsException taken
                ? "not a directory: " + taken.getFile()
                : String.valueOf(failure.getMessage());
    }

    private static void requireOwnerOnly(Path directory) throws IOException {
        if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return;
        }
        Set<PosixFilePermission> mode = EnumSet.copyOf(Files.getPosixFilePermissions(directory));
        if (!OWNER_ONLY.containsAll(mode)) {
            Files.setPosixFilePermissions(directory, OWNER_ONLY);
        }
    }

    /**
     * Has the raft log kept elsewhere, if this is the first start: in a directory of this member's own, to which a link leads from
     * here.
     *
     * @param walDir where members keep their logs; empty if the log is to stay where it is
     * @throws StartException if the log is in another place already or in use, or the disk that it is on is not there
     */
    public void keepLogIn(Optional<Path> walDir, long memberId) throws StartException {
        Path log = log();
        try {
            if (Files.isSymbolicLink(log) && !Files.isDirectory(log)) {
                throw new StartException("the raft log is not there: %s leads to %s, which is missing"
                        .formatted(log, Files.readSymbolicLink(log)));
            }
            if (walDir.isPresent() && !isInside(walDir.get())) {
                Path place = walDir.get().toAbsolutePath().normalize().resolve(Long.toHexString(memberId));
                if (!Files.exists(log)) {
                    linkLogTo(place);
                } else if (!Files.isDirectory(place) || !Files.isSameFile(log, place)) {
                    throw new StartException("--wal-dir cannot be changed: the raft log of this member is in %s"
                                    .formatted(log.toRealPath())
                            + "; to move it, move that directory to %s, where nothing may be yet,".formatted(place)
                            + " and put a link to it at %s".formatted(log));
                }
            }
            if (Files.isSymbolicLink(log)) {
                lockLog();
            }
        } catch (IOException failure) {
            throw new StartException(
                    "cannot use the directory of the raft log: %s".formatted(reasonOf(failure)), failure);
        }
    }

    /** An etcd that is told to have its log in member/wal has it where it is without the flag; so has this member. */
    private boolean isInside(Path walDir) {
        return isWithin(walDir, member);
    }

    /** Whether a path leads into a directory, or to it, as the two are written. */
    public static boolean isWithin(Path path, Path directory) {
        return path.toAbsolutePath()
                .normalize()
                .startsWith(directory.toAbsolutePath().normalize());
    }

    private void linkLogTo(Path place) throws IOException, StartException {
        if (!hasLog() && isInUse(place)) {
            throw new StartException(
                    "%s holds the raft log of a member whose data directory is not here:".formatted(place)
                            + " bring that back, or remove the log if the member is gone for good");
        }
        make(place);
        requireOwnerOnly(place);
        make(raft());
        requireOwnerOnly(raft());
        // A log within the data directory is found when that has been moved, or is mounted elsewhere.
        Path target = place.toRealPath();
        boolean movesAlong = target.startsWith(raft().resolve("../..").toRealPath());
        Files.createSymbolicLink(log(), movesAlong ? raft().toRealPath().relativize(target) : place);
        force(raft());
    }

    private static boolean isInUse(Path place) throws IOException {
        if (!Files.isDirectory(place)) {
            return false;
        }
        try (Stream<Path> files = Files.list(place)) {
            return files.findAny().isPresent();
        }
    }

    /** A copy of this directory leads to the same log. */
    private void lockLog() throws IOException, StartException {
        DirectoryLock held = DirectoryLock.tryAcquire(log());
        if (held == null) {
            throw new StartException("the raft log in %s is in use by another process".formatted(log().toRealPath()));
        }
        logLock = held;
    }

    /** With those above it that are missing; they are still there when the power has gone. */
    private static void make(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.getParent();
        if (parent != null) {
            make(parent);
        }
        Files.createDirectory(directory);
        if (parent != null) {
            force(parent);
        }
    }

    /** Has the names of what is in a directory survive a power cut. */
    public static void force(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    public Path state() {
        return member.resolve("state");
    }

    public Path raft() {
        return member.resolve("raft");
    }

    /** Where the raft log is, though perhaps by a link. */
    public Path log() {
        return raft().resolve("log");
    }

    Path identityFile() {
        return member.resolve(IDENTITY);
    }

    Path root() {
        return member;
    }

    /** Has a member ever started here? */
    public boolean isFounded() {
        return Files.exists(identityFile());
    }

    /** Whether a member has begun here without data, and has never served since: it is known only to itself. */
    public boolean isNew() {
        return Files.exists(newFile());
    }

    /** Notes, to stay so after a power cut, that a member begins here without data. */
    public void noteNew() throws IOException {
        if (!isNew()) {
            Files.createFile(newFile());
            force(member);
        }
    }

    /** Notes, to stay so after a power cut, that the member serves: before others can hear of it. */
    public void noteServing() throws IOException {
        if (Files.deleteIfExists(newFile())) {
            force(member);
        }
    }

    private Path newFile() {
        return member.resolve("new");
    }

    /** Whether others know the member as one that served with data which had been lost before any came here. */
    public boolean isLost() {
        return Files.exists(lostFile());
    }

    /** Notes, to stay so after a power cut, that the member's data is gone, for what came here since is not that. */
    public void noteLost() throws IOException {
        if (!isLost()) {
            Files.createFile(lostFile());
            force(member);
        }
    }

    private Path lostFile() {
        return member.resolve("lost");
    }

    /** Has a member ever taken part from here? Before it does it has a log, though an empty one. */
    public boolean hasLog() {
        return Files.exists(raft());
    }

    @Override
    public void close() throws IOException {
        DirectoryLock ofLog = logLock;
        if (ofLog != null) {
            ofLog.close();
        }
        lock.close();
    }
}
