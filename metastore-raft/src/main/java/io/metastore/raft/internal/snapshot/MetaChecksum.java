package io.metastore.raft.internal.snapshot;

import com.alipay.sofa.jraft.entity.LocalFileMetaOutter.LocalFileMeta;
import com.alipay.sofa.jraft.entity.LocalStorageOutter.LocalSnapshotPbMeta;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Protects jraft's snapshot metadata file, which lists the voters and has no checksum: one flipped bit could change the
 * quorum. jraft's metadata has a checksum field for each file. The manifest checks
 * itself, so its field holds this checksum, and older versions can still read the snapshot.
 */
public final class MetaChecksum {

    private MetaChecksum() {}

    /** The file metadata to register the manifest with. */
    static LocalFileMeta of(SnapshotMeta meta) {
        CRC32C crc = new CRC32C();
        crc.update(meta.toByteArray());
        return LocalFileMeta.newBuilder()
                .setChecksum(Long.toHexString(crc.getValue()))
                .build();
    }

    /** For a snapshot that was written without the checksum, only index and term can be checked. */
    static boolean isIntact(LocalSnapshotPbMeta listing, SnapshotManifest manifest) {
        SnapshotMeta meta = listing.getMeta();
        String checksum = of(meta).getChecksum();
        return meta.getLastIncludedIndex() == manifest.index()
                && meta.getLastIncludedTerm() == manifest.term()
                && listing.getFilesList().stream()
                        .filter(file -> file.getName().equals(SnapshotManifest.FILE_NAME))
                        .map(LocalSnapshotPbMeta.File::getMeta)
                        .anyMatch(listed ->
                                !listed.hasChecksum() || listed.getChecksum().equals(checksum));
    }

    /** Returns the metadata. Throws if the file is missing, is corrupt or belongs to another snapshot. */
    public static SnapshotMeta verify(Path snapshot, SnapshotManifest manifest) throws IOException {
        Path file = snapshot.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE);
        String message = "snapshot is damaged: %s failed its integrity check".formatted(file);
        try {
            // Avoids jraft's ProtoBufFile, which allocates whatever a corrupt length says.
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            String type = StandardCharsets.UTF_8.decode(next(bytes)).toString();
            LocalSnapshotPbMeta listing = LocalSnapshotPbMeta.parseFrom(next(bytes));
            if (!type.equals(LocalSnapshotPbMeta.getDescriptor().getFullName()) || !isIntact(listing, manifest)) {
                throw new IOException(message);
            }
            return listing.getMeta();
        } catch (NoSuchFileException
                | InvalidProtocolBufferException
                | BufferUnderflowException
                | IndexOutOfBoundsException cause) {
            throw new IOException(message, cause);
        }
    }

    /** Reads a length-prefixed field. */
    private static ByteBuffer next(ByteBuffer bytes) {
        int length = bytes.getInt();
        ByteBuffer part = bytes.slice(bytes.position(), length);
        bytes.position(bytes.position() + length);
        return part;
    }
}
