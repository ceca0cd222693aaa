package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The revision of the latest restore with {@code --bump-revision}. etcdutl writes an empty record there, which etcd
 * indexes as a live key that only the next bump supersedes. No client can read it, but HashKV and backups include it.
 */
public final class RevisionBump {
    public static final long NONE = 0;
    private static final byte[] KEY = "mvcc.bump".getBytes(StandardCharsets.US_ASCII);

    private RevisionBump() {}

    public static long read(EngineReader engine) {
        byte[] stored = engine.get(Bucket.META, KEY);
        return stored == null ? NONE : ByteBuffer.wrap(stored).getLong();
    }

    public static void write(EngineBatch batch, long revision) {

        batch.put(
                Bucket.META,
                KEY,
                ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
    }

    /** The record's key in etcd's database. */
    public static byte[] revisionKey(long revision) {
        return ByteBuffer.allocate(2 * Long.BYTES + 1)
                .putLong(revision)
                .put((byte) '_')
                .array();
    }
}
