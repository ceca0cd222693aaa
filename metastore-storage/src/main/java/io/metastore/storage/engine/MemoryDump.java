package io.metastore.storage.engine;

import io.metastore.storage.internal.AllocationLimit;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/** The memory engine's checkpoint: each record's bucket, key and value, an end marker and a checksum. */
final class MemoryDump {
    static final String FILE = "memory.dump";
    private static final int END = -1;
    private static final int BUFFER_BYTES = 64 << 10;

    private MemoryDump() {}

    static void write(EngineSnapshot content, Path directory) {
        try {
            Files.createDirectory(directory);
            CRC32C checksum = new CRC32C();
            try (var file = Files.newOutputStream(directory.resolve(FILE));
                    var out = new DataOutputStream(
                            new BufferedOutputStream(new CheckedOutputStream(file, checksum), BUFFER_BYTES))) {
                for (Bucket bucket : Bucket.values()) {
                    writeBucket(content, bucket, out);
                }
                out.writeByte(END);
                out.flush();
                out.writeLong(checksum.getValue());
            }
        } catch (IOException failure) {
            throw new EngineException("checkpoint to " + directory + " failed", failure);
        }
    }

    private static void writeBucket(EngineSnapshot content, Bucket bucket, DataOutputStream out) throws IOException {
        try (Cursor cursor = content.cursor(bucket, null, null)) {
            while (cursor.next()) {
                out.writeByte(bucket.id());
                writeBytes(cursor.key(), out);
                writeBytes(cursor.value(), out);
            }
        }
    }

    private static void writeBytes(byte[] bytes, DataOutputStream out) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** The checksum comes last, so the caller must discard the records if this fails. */
    static void read(Path directory, RecordSink sink) {
        try (var file = Files.newInputStream(directory.resolve(FILE));
                var checked = new CheckedInputStream(new BufferedInputStream(file), new CRC32C());
                var in = new DataInputStream(checked)) {
            for (int bucket = in.readByte(); bucket != END; bucket = in.readByte()) {
                sink.put(Bucket.ofId(bucket), readBytes(in), readBytes(in));
            }
            long sum = checked.getChecksum().getValue();
            if (in.readLong() != sum) {
                throw new EngineException("checkpoint " + directory + " is damaged");
            }
        } catch (IOException failure) {
            throw new EngineException("restore from " + directory + " failed", failure);
        }
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        return in.readNBytes(AllocationLimit.checked(Integer.toUnsignedLong(in.readInt()), "a record"));
    }
}
