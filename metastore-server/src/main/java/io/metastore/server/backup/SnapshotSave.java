package io.metastore.server.backup;

import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.server.data.DataDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Iterator;
import java.util.Locale;
import java.util.Set;

/**
 * Saves a snapshot of a running MetaStore or etcd member to an owner-only file (etcd:
 * client/v3/snapshot/v3_snapshot.go). The file is renamed into place after fsync and checksum
 * verification.
 */
final class SnapshotSave {
    private final ClusterClient client;
    private final Progress progress;

    SnapshotSave(ClusterClient client, Progress progress) {
        this.client = client;
        this.progress = progress;
    }

    /**
     * Replaces any existing file. An incomplete download leaves nothing behind.
     *
     * @return the storage version of the database; empty for etcd before 3.6
     */
    String to(Path file) throws IOException {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        try (client) {
            Files.deleteIfExists(part); // left by an interrupted save
            String version = fetch(MaintenanceGrpc.newBlockingStub(client.channel()), part);
            SnapshotChecksum.check(part, progress);
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            syncName(file);
            return version;
        } catch (StatusRuntimeException refusal) {
            throw client.explain(refusal);
        } finally {
            progress.end();
            Files.deleteIfExists(part);
        }
    }

    private static void syncName(Path file) throws IOException {
        Path directory = file.toAbsolutePath().resolveSibling(".");
        try {
            if (Files.isReadable(directory)) { // a write-only directory cannot be opened
                DataDirectory.force(directory);
            }
        } catch (IOException failure) {
            throw new IOException(
                    "%s is complete, but may not survive a power failure: %s".formatted(file, failure), failure);
        }
    }

    private String fetch(MaintenanceGrpc.MaintenanceBlockingStub member, Path part) throws IOException {
        String version = "";
        long size = 0;
        try (FileChannel file = FileChannel.open(
                part,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            Iterator<SnapshotResponse> parts = member.snapshot(SnapshotRequest.getDefaultInstance());
            while (parts.hasNext()) {
                SnapshotResponse next = parts.next();
                if (size == 0) {
                    version = next.getVersion();
                    progress.begin(
                            "saving", next.getRemainingBytes() + next.getBlob().size());
                }
                ByteBuffer bytes = next.getBlob().asReadOnlyByteBuffer();
                while (bytes.hasRemaining()) {
                    file.write(bytes);
                }
                size += next.getBlob().size();
                progress.at(size);
            }
            if (!SnapshotChecksum.isIn(size)) {
                throw new IOException(String.format(Locale.ROOT, "sha256 checksum not found [bytes: %d]", size));
            }
            file.force(true);
        }
        return version;
    }
}
