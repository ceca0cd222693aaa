package io.metastore.server.backup.continuous;

import io.metastore.storage.internal.Fsync;
import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** An owner-only file that gets its name only when it is complete and durable. */
final class AtomicFile implements AutoCloseable {
    private static final String TEMPORARY = ".tmp";

    private final Path temporary;
    private final FileChannel channel;

    AtomicFile(Path directory, String kind) throws IOException {
        temporary = Files.createTempFile(directory, "partial-" + kind + "-", TEMPORARY, OwnerOnly.file(directory));
        channel = FileChannel.open(temporary, StandardOpenOption.WRITE);
    }

    /** Deletes those of the files that were never published. */
    static void deletePartial(List<Path> files) throws IOException {
        for (Path file : files) {
            if (file.toString().endsWith(TEMPORARY)) {
                Files.deleteIfExists(file);
            }
        }
    }

    void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    void force() throws IOException {
        channel.force(false);
    }

    /** Replaces any file of that name. */
    Path publish(String name) throws IOException {
        channel.force(true);
        channel.close();
        Path file = Files.move(temporary, temporary.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
        Fsync.force(file.resolveSibling("."));
        return file;
    }

    @Override
    public void close() throws IOException {
        try {
            channel.close();
        } finally {
            Files.deleteIfExists(temporary);
        }
    }
}
