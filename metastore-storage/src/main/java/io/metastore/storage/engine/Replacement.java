package io.metastore.storage.engine;

import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Replaces a state directory with a checkpoint by renaming, so that a crash leaves the old or the
 * new one intact.
 * <p>{@code d.incoming} is being filled; then {@code d} becomes {@code d.replaced} and {@code
 * d.incoming} becomes {@code d}.
 */
final class Replacement {
    private final Path directory;
    private final Path incoming;
    private final Path replaced;

    private Replacement(Path directory) {
        Path absolute = directory.toAbsolutePath();
        this.directory = absolute;
        this.incoming = absolute.resolveSibling(absolute.getFileName() + ".incoming");
        this.replaced = absolute.resolveSibling(absolute.getFileName() + ".replaced");
    }

    /** Copies or converts the checkpoint beside the state. Table files are immutable, so they are hard-linked. */
    static Replacement prepare(Path directory, Path checkpoint) {
        CheckpointFormat format = CheckpointFormat.of(checkpoint);
        Replacement replacement = new Replacement(directory);
        try {
            delete(replacement.incoming);
            Files.createDirectories(replacement.incoming);
            if (format == CheckpointFormat.MEMORY) {
                RocksConversion.fromDump(checkpoint, replacement.incoming);
            } else {
                try (DirectoryStream<Path> files = Files.newDirectoryStream(checkpoint)) {
                    for (Path file : files) {
                        copy(file, replacement.incoming.resolve(file.getFileName()));
                    }
                }
            }
            Fsync.force(replacement.incoming);
            return replacement;
        } catch (IOException failure) {
            throw new EngineException("cannot copy the checkpoint " + checkpoint, failure);
        }
    }

    /** The state's files must be closed. */
    void swapIn() {
        try {
            delete(replaced);
            Files.move(directory, replaced, StandardCopyOption.ATOMIC_MOVE);
            Files.move(incoming, directory, StandardCopyOption.ATOMIC_MOVE);
            Fsync.force(directory.resolveSibling("."));
            delete(replaced);
        } catch (IOException failure) {
            throw new EngineException("cannot replace the state in " + directory, failure);
        }
    }

    /** Rolls back or completes a replacement that a crash interrupted. */
    static void finish(Path directory) {
        Replacement replacement = new Replacement(directory);
        try {
            if (Files.notExists(replacement.directory) && Files.exists(replacement.replaced)) {
                Files.move(replacement.replaced, replacement.directory, StandardCopyOption.ATOMIC_MOVE);
            }
            delete(replacement.incoming);
            delete(replacement.replaced);
        } catch (IOException failure) {
            throw new EngineException("cannot remove leftover directories next to " + directory, failure);
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        String name = from.getFileName().toString();
        if (KvEngine.isImmutable(name)) {
            try {
                Files.createLink(to, from);
                return;
            } catch (IOException | UnsupportedOperationException otherFileSystem) {
                // copied below
            }
        }
        Files.copy(from, to);
        Fsync.force(to);
    }

    private static void delete(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return;
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
        Files.delete(directory);
    }
}
