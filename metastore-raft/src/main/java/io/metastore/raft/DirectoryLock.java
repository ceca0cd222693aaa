package io.metastore.raft;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/** Locks the file {@code lock} in a directory, so that no other member, in any process, can use the directory. */
public final class DirectoryLock implements AutoCloseable {
    /**
     * Real paths locked by this process. Static because a POSIX lock belongs to the process: closing any channel to the
     * file releases it. A locked file must therefore not be opened again.
     */
    private static final ConcurrentMap<Path, DirectoryLock> HELD = new ConcurrentHashMap<>();

    private final Path file;
    private @Nullable FileChannel channel;
    private @Nullable FileChannel guard;

    private DirectoryLock(Path file) {
        this.file = file;
    }

    static DirectoryLock acquire(Path dir) throws IOException, RaftStartException {
        DirectoryLock lock = tryAcquire(dir);
        if (lock == null) {
            throw new RaftStartException("another member is running in " + dir);
        }
        return lock;
    }

    /** Locks an existing directory; returns null if it is already locked. */
    public static @Nullable DirectoryLock tryAcquire(Path dir) throws IOException {
        DirectoryLock lock = new DirectoryLock(dir.toRealPath().resolve("lock"));
        if (HELD.putIfAbsent(lock.file, lock) != null) {
            return null;
        }
        boolean locked = false;
        try {
            locked = lock.excludeOtherClassLoaders(dir) && lock.lockFile();
            return locked ? lock : null;
        } finally {
            if (!locked) {
                lock.close();
            }
        }
    }

    /**
     * Another class loader has its own {@link #HELD}, but the JVM refuses overlapping locks across loaders. A shared lock on the
     * directory therefore keeps that loader from opening the file. Other processes ignore it.
     */
    private boolean excludeOtherClassLoaders(Path dir) {
        try {
            FileChannel opened = FileChannel.open(dir, StandardOpenOption.READ);
            guard = opened;
            var _ = opened.tryLock(0, Long.MAX_VALUE, true);
            return true;
        } catch (OverlappingFileLockException held) {
            return false;
        } catch (IOException unsupported) {
            return true; // as on Windows, where closing a channel releases only its own locks
        }
    }

    private boolean lockFile() throws IOException {
        FileChannel opened = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        channel = opened;
        try {
            return opened.tryLock() != null;
        } catch (OverlappingFileLockException heldByAnotherClassLoader) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        FileChannel closedLast = guard;
        try (closedLast) {
            if (channel != null) {
                channel.close();
            }
        } finally {
            // Do this only after closing the channel, because a later close would release the next owner's lock.
            HELD.remove(file, this);
        }
    }
}
