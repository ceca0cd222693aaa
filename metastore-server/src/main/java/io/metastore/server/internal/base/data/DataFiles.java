package io.metastore.server.internal.base.data;

import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** File system operations that the data directory, the Raft log directory and the offline commands share. */
public final class DataFiles {
    private static final Logger LOG = LoggerFactory.getLogger(DataFiles.class);
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

    private DataFiles() {}

    /**
     * Whether a path equals or lies below a directory. Symlinks are not resolved.
     */
    public static boolean isWithin(Path path, Path directory) {
        return path.toAbsolutePath()
                .normalize()
                .startsWith(directory.toAbsolutePath().normalize());
    }

    /** Describes a failure, including the cause that the JDK gives only as the exception type. */
    public static String reasonOf(IOException failure) {
        return switch (failure) {
            case AccessDeniedException denied -> "permission denied: " + denied.getFile();
            case NoSuchFileException missing -> "no such file or directory: " + missing.getFile();
            case FileAlreadyExistsException taken -> "not a directory: " + taken.getFile();
            default -> String.valueOf(failure.getMessage());
        };
    }

    /** Removes all access for other users, or logs a warning if that is not permitted. */
    static void restrictToOwner(Path directory) throws IOException {
        if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            return;
        }
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(directory);
        if (OWNER_ONLY.containsAll(mode)) {
            return;
        }
        try {
            Files.setPosixFilePermissions(directory, OWNER_ONLY);
        } catch (FileSystemException denied) {
            // Only the owner can change the mode, and a mounted volume often belongs to root.
            LOG.warn(
                    "cannot restrict directory to its owner dir={} mode={} error={}",
                    directory,
                    PosixFilePermissions.toString(mode),
                    reasonOf(denied));
        }
    }

    /** Like mkdir -p. The JDK's method skips a missing directory before "..". */
    static void createDirectories(Path directory) throws IOException {
        Path parent = directory.getParent();
        if (parent != null && !Files.exists(parent)) {
            createDirectories(parent);
        }
        Files.createDirectories(directory);
    }

    /** Durably creates the directory and any missing parents. */
    static void createDurably(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.getParent();
        if (parent != null) {
            createDurably(parent);
        }
        Files.createDirectory(directory);
        if (parent != null) {
            Fsync.force(parent);
        }
    }

    /** Returns the first free name of the form {@code <path>.old-N}. */
    static Path unusedSibling(Path path) {
        for (int number = 1; ; number++) {
            Path sibling = path.resolveSibling(path.getFileName() + ".old-" + number);
            if (!Files.exists(sibling, LinkOption.NOFOLLOW_LINKS)) {
                return sibling;
            }
        }
    }
}
