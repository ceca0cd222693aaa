package io.metastore.storage.internal;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** Replaces a file by a temporary one after its fsync. Closing it before the rename discards the new content. */
public final class AtomicFile implements Closeable {
    private final Path file;
    private final Path temporary;
    private final FileChannel channel;
    private boolean finished;

    /** For a file with one writer: the temporary name is fixed, so crashes leave at most one such file. */
    public AtomicFile(Path file) throws IOException {
        this(file, file.resolveSibling(file.getFileName() + ".tmp"));
    }

    /** @param temporary a sibling of the file; if it exists, it keeps its permissions */
    public AtomicFile(Path file, Path temporary) throws IOException {
        this.file = file;
        this.temporary = temporary;
        this.channel = FileChannel.open(
                temporary, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE);
    }

    /** Durably replaces a file that has one writer. */
    public static void replace(Path file, byte[] content) throws IOException {
        try (AtomicFile out = new AtomicFile(file)) {
            out.writeAll(content);
            out.commit();
        }
    }

    public FileChannel channel() {
        return channel;
    }

    /** Writes and fsyncs the whole content. */
    public void writeAll(byte[] content) throws IOException {
        Channels.newOutputStream(channel).write(content);
        finish();
    }

    /** Fsyncs and closes the temporary file, once. */
    public void finish() throws IOException {
        if (!finished) {
            channel.force(true);
            channel.close();
            finished = true;
        }
    }

    /** Replaces the file. A power failure can undo this until the directory is fsynced. */
    public void rename() throws IOException {
        finish();
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Replaces the file durably. */
    public void commit() throws IOException {
        rename();
        Fsync.force(file.resolveSibling("."));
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
