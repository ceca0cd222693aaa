package io.metastore.server.backup.store;

import com.google.common.io.MoreFiles;
import io.metastore.storage.internal.Fsync;
import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** An owner-only file that is renamed into place after its fsync. */
final class AtomicFile implements Upload {
    static final String TEMPORARY = ".tmp";
    /**
     * Bytes between fsyncs. One large fsync at the end would delay other backup files and a Raft log on the same disk.
     */
    private static final int FORCE_BYTES = 8 << 20;

    private final Path file;
    private final Path temporary;
    private final FileChannel channel;
    private long unforcedBytes;

    AtomicFile(Path file) throws IOException {
        this.file = file;
        Path directory = file.resolveSibling(".");
        String prefix = "partial-" + MoreFiles.getFileExtension(file) + "-";
        temporary = Files.createTempFile(directory, prefix, TEMPORARY, OwnerOnly.file(directory));
        channel = FileChannel.open(temporary, StandardOpenOption.WRITE);
    }

    @Override
    public void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            unforcedBytes += channel.write(bytes);
        }
        if (unforcedBytes >= FORCE_BYTES) {
            unforcedBytes = 0;
            channel.force(false);
        }
        Activity.report();
    }

    @Override
    public void commit() throws IOException {
        channel.force(true);
        Activity.report();
        channel.close();
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        Fsync.force(file.resolveSibling("."));
        Activity.report();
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
