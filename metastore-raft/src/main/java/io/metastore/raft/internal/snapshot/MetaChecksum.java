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
 * Guards jraft's own file in a snapshot, which says who the voters are and has no checksum: with one bit flipped a member would
 * count on another majority than the others. The file has room for a checksum of each file that it lists. That of the manifest,
 * which has its own, is taken for this; so a version that knows nothing of it reads the snapshot as ever.
 */
public final class MetaChecksum {

    private MetaChecksum() {}

    /** What the manifest is to be listed with. */
    static LocalFileMeta of(SnapshotMeta meta) {
        CRC32C crc = new CRC32C();
        crc.update(meta.toByteArray());
        return LocalFileMeta.newBuilder()
                .setChecksum(Long.toHexString(crc.getValue()))
                .build();
    }

    /** Of a snapshot that was written without the checksum, only index and term can be checked. */
    static boolean isSound(LocalSnapshotPbMeta listing, SnapshotManifest manifest) {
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

    /** Throws if the file is missing, is corrupt or belongs to another snapshot. */
    public static void verify(Path snapshot, SnapshotManifest manifest) throws IOException {
        Path file = snapshot.resolve(Snapshot.JRAFT_SNAPSHOT_META_FILE);
        String damaged = "snapshot is damaged: %s is not what was written".formatted(file);
        try {
            // Not by jraft's ProtoBufFile, which asks for as much memory as a damaged length says.
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            String type = StandardCharsets.UTF_8.decode(next(bytes)).toString();
            if (!type.equals(LocalSnapshotPbMeta.getDescriptor().getFullName())
                    || !isSound(LocalSnapshotPbMeta.parseFrom(next(bytes)), manifest)) {
                throw new IOException(damaged);
            }
        } catch (NoSuchFileException
                | InvalidProtocolBufferException
                | BufferUnderflowException
                | IndexOutOfBoundsException cause) {
            throw new IOException(damaged, cause);
        }
    }

    /** A length, and so many bytes. */
    private static ByteBuffer next(ByteBuffer bytes) {
        int length = bytes.getInt();
        ByteBuffer part = bytes.slice(bytes.position(), length);
        bytes.position(bytes.position() + length);
        return part;
    }
}
