package io.metastore.server.internal.features.backup.continuous;

import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the last backed-up log position in the data directory, so that it is rolled back together with the state. It
 * needs no fsync: a stale, torn or missing file matches no chain, and the Raft log normally gives the same proof.
 */
public final class PositionFile {
    private static final Logger LOG = LoggerFactory.getLogger(PositionFile.class);

    private final Path file;

    PositionFile(Path memberData) {

        this.file = memberData.resolve("backup-position");
    }

    public void write(Position position) {
        try {
            overwrite(file, bytes(position));
        } catch (IOException failure) {
            LOG.warn("failed to record the backup position path={} error={}", file, failure.toString());
        }
    }

    /** Writes in place, which needs no free space and never leaves the file empty. */
    static void overwrite(Path file, byte[] content) throws IOException {
        if (Files.notExists(file)) {
            Files.createFile(file, OwnerOnly.file(file.resolveSibling(".")));
        }
        Files.write(file, content, StandardOpenOption.WRITE);
    }

    /** The recorded index, or 0. */
    public long index() {
        try {
            byte[] bytes = Files.readAllBytes(file);
            return bytes.length == Position.BYTES
                    ? Position.read(ByteBuffer.wrap(bytes)).index()
                    : 0;
        } catch (IOException missing) {
            return 0;
        }
    }

    public boolean holds(Position position) {
        try {
            return Arrays.equals(Files.readAllBytes(file), bytes(position));
        } catch (IOException failure) {
            LOG.warn("failed to read the backup position path={} error={}", file, failure.toString());
            return false;
        }
    }

    private static byte[] bytes(Position position) {
        return position.write(ByteBuffer.allocate(Position.BYTES)).array();
    }
}
