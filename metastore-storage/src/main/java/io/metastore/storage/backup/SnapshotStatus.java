package io.metastore.storage.backup;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltVisitor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * The output of {@code etcdutl snapshot status} (etcd: etcdutl/snapshot/v3_snapshot.go).
 * @param hash CRC-32C over the buckets: each one's name, then its keys and values
 * @param revision main revision of the last record
 * @param totalKeys live keys
 * @param totalBytes length of the database, without the trailing checksum
 * @param version etcd's storage schema, empty before 3.6
 */
public record SnapshotStatus(int hash, long revision, int totalKeys, long totalBytes, String version) {
    private static final int REVISION_BYTES = 2 * Long.BYTES + 1;
    private static final int KEY_TABLE_HEAP_SHARE = 4;
    private static final int PROGRESS_STEP = 1 << 20;

    /**
     * Reads the whole file, which also checks its structure. If the heap cannot hold 16 bytes for each key,
     * it reads the history several times.
     * @throws IOException if the file is corrupt
     */
    public static SnapshotStatus of(BoltFile file) throws IOException {
        return of(file, bytes -> {});
    }

    /** Also reports the number of key and value bytes read, from 0 again in each pass. */
    public static SnapshotStatus of(BoltFile file, LongConsumer progress) throws IOException {
        return of(file, progress, Runtime.getRuntime().maxMemory() / KEY_TABLE_HEAP_SHARE);
    }

    static SnapshotStatus of(BoltFile file, LongConsumer progress, long keyTableBytes) throws IOException {
        Reading reading = new Reading(new LiveKeyCounter(keyTableBytes), progress);
        file.walk(reading);
        int hash = (int) reading.crc.getValue();
        while (reading.live.needsAnotherPass()) {
            reading.bytes = 0;
            file.walk(reading);
        }
        return new SnapshotStatus(
                hash, reading.revision, Math.toIntExact(reading.live.count()), file.totalBytes(), reading.version);
    }

    private static final class Reading implements BoltVisitor {
        private final CRC32C crc = new CRC32C();
        private final LiveKeyCounter live;
        private final LongConsumer progress;
        private long bytes;
        private long reportedBytes;
        private String bucket = "";
        private long revision;
        private String version = "";

        Reading(LiveKeyCounter live, LongConsumer progress) {
            this.live = live;
            this.progress = progress;
        }

        @Override
        public void bucket(byte[] name) {
            crc.update(name);
            bucket = new String(name, StandardCharsets.UTF_8);
        }

        @Override
        public void entry(byte[] key, byte[] value) throws IOException {
            crc.update(key);
            crc.update(value);
            if (bytes == 0 || bytes - reportedBytes >= PROGRESS_STEP) {
                reportedBytes = bytes;
                progress.accept(bytes);
            }
            bytes += key.length + value.length;
            if (bucket.equals(EtcdSchema.KEY)) {
                change(key, value);
            } else if (bucket.equals(EtcdSchema.META)
                    && new String(key, StandardCharsets.UTF_8).equals(EtcdSchema.STORAGE_VERSION)) {
                version = new String(value, StandardCharsets.UTF_8);
            }
        }

        private void change(byte[] key, byte[] value) throws DamagedSnapshotException {
            if (key.length < REVISION_BYTES) {
                throw new DamagedSnapshotException(
                        String.format(Locale.ROOT, "a key of %d bytes is not a revision", key.length));
            }
            revision = ByteBuffer.wrap(key).getLong();
            try {
                CodedInputStream in = UnsafeByteOperations.unsafeWrap(value).newCodedInput();
                in.enableAliasing(true);
                live.add(KeyValue.parser().parseFrom(in).getKey(), key.length == REVISION_BYTES);
                in.checkLastTagWas(0);
            } catch (InvalidProtocolBufferException corrupt) {
                throw new DamagedSnapshotException(
                        String.format(Locale.ROOT, "the record at revision %d is malformed", revision), corrupt);
            }
        }
    }
}
