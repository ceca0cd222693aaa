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
            locked = lock.lockFile();
            return locked ? lock : null;
        } finally {
            if (!locked) {
                lock.close();
            }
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
        try {
            if (channel != null) {
                channel.close();
            }
        } finally {
            // Do this only after closing the channel, because a later close would release the next owner's lock.
            HELD.remove(file, this);
        }
    }
}
