package io.metastore.storage.engine;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;

/**
 * Detects a MANIFEST corruption on which RocksDB 11.8 spins forever while opening: one flipped bit
 * can turn a record's type into a recycled-log type. All other checks are left to RocksDB.
 */
final class ManifestCheck {
    private static final int BLOCK_BYTES = 32 << 10;
    /** Checksum, length, type (RocksDB: db/log_format.h). */
    private static final int HEADER_BYTES = 7;

    private static final int LENGTH_AT = 4;
    private static final int TYPE_AT = 6;
    private static final Set<Integer> RECYCLABLE_TYPES = Set.of(5, 6, 7, 8, 11, 131);

    private ManifestCheck() {}

    /** @throws IOException if the current MANIFEST has a recycled-log record, or cannot be read */
    static void run(Path directory) throws IOException {
        Path current = directory.resolve("CURRENT");
        if (!Files.isRegularFile(current)) {
            return;
        }
        String name = Files.readString(current, StandardCharsets.ISO_8859_1).strip();
        if (!name.matches("MANIFEST-[0-9]+") || !Files.isRegularFile(directory.resolve(name))) {
            return;
        }
        Path manifest = directory.resolve(name);
        try (InputStream in = Files.newInputStream(manifest)) {
            long start = 0;
            for (byte[] block = in.readNBytes(BLOCK_BYTES); block.length > 0; block = in.readNBytes(BLOCK_BYTES)) {
                check(ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN), manifest, start);
                start += block.length;
            }
        }
    }

    /** Checks one block. Records never cross a block boundary. */
    private static void check(ByteBuffer block, Path manifest, long start) throws IOException {
        int at = 0;
        while (at + HEADER_BYTES <= block.limit()) {
            int type = Byte.toUnsignedInt(block.get(at + TYPE_AT));
            if (RECYCLABLE_TYPES.contains(type)) {
                throw new IOException(String.format(
                        Locale.ROOT, "%s is damaged: a record of type %d at offset %d", manifest, type, start + at));
            }
            at += HEADER_BYTES + Short.toUnsignedInt(block.getShort(at + LENGTH_AT));
        }
    }
}
