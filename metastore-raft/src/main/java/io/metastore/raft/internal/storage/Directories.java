package io.metastore.raft.internal.storage;

import io.metastore.raft.internal.io.Fsync;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;

/** The layout of the Raft directory, and fsync helpers. */
public final class Directories {

    private static final FileAttribute<?>[] PRIVATE =
            FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
                    ? new FileAttribute<?>[] {
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"))
                    }
                    : new FileAttribute<?>[0];

    private Directories() {}

    public static Path log(Path dir) {
        return dir.resolve("log");
    }

    public static Path highWaterMark(Path dir) {
        return dir.resolve("high-water-mark");
    }

    public static Path appliedMark(Path dir) {
        return dir.resolve("applied");
    }

    public static Path elections(Path dir) {
        return dir.resolve("elections");
    }

    public static Path voterMarks(Path dir) {
        return dir.resolve("voters");
    }

    public static Path meta(Path dir) {
        return dir.resolve("meta");
    }

    public static Path snapshot(Path dir) {
        return dir.resolve("snapshot");
    }

    /** Fsyncs a directory. */
    interface Syncer {
        void force(Path directory) throws IOException;
    }

    /**
     * Creates missing directories and fsyncs all of them: the previous process may have been killed before a directory
     * entry was durable.
     */
    public static void create(Path dir) throws IOException {
        create(dir, Fsync::force);
    }

    static void create(Path dir, Syncer syncer) throws IOException {
        boolean isNew = !Files.exists(dir);
        for (Path each : new Path[] {dir, log(dir), meta(dir), snapshot(dir)}) {
            createPrivate(each);
        }
        for (Path each : new Path[] {log(dir), meta(dir), snapshot(dir), dir}) {
            syncer.force(each);
        }
        Path parent = dir.toAbsolutePath().getParent();
        if (isNew && parent != null) {
            syncer.force(parent);
        }
    }

    static void createPrivate(Path dir) throws IOException {
        Files.createDirectories(dir, PRIVATE);
    }

    /** Fsyncs {@code root} and its subdirectories, deepest first. */
    public static void forceAll(Path root) throws IOException {
        Deque<Path> directories = new ArrayDeque<>();
        try (var all = Files.walk(root)) {
            all.filter(Files::isDirectory).forEach(directories::push);
        }
        for (Path directory : directories) {
            Fsync.force(directory);
        }
    }
}
