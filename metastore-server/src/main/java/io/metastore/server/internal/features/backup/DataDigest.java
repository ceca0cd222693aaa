package io.metastore.server.internal.features.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.metastore.api.rpc.User;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltVisitor;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Hashes the replicated data of an etcd database or a snapshot file, without its members and its position in the Raft log.
 * Members of different releases compare the result, so it must not change.
 */
public final class DataDigest implements BoltVisitor {
    private final Hasher digest = Hashing.sha256().newHasher();
    private String bucket = "";
    private long compactRevision;
    private boolean skipsRecords;

    static long of(BoltFile file) throws IOException {
        DataDigest digest = new DataDigest();
        file.walk(digest);
        return digest.finish();
    }

    /**
     * Like {@link #of}, but independent of how many compacted records the file still has.
     *
     * @param hashKv the HashKV of the restored state, which stands in for the file's records
     */
    static long ofKeptData(BoltFile file, int hashKv) throws IOException {
        DataDigest digest = new DataDigest();
        digest.skipsRecords = true;
        digest.digest.putInt(hashKv);
        file.walk(digest);
        return digest.finish();
    }

    @Override
    public boolean skipsBucket() {
        return skipsRecords && bucket.equals("key");
    }

    @Override
    public void bucket(byte[] name) {
        bucket = new String(name, UTF_8);
    }

    @Override
    public void entry(byte[] key, byte[] value) throws IOException {
        switch (bucket) {
            case "key", "lease", "alarm", "auth", "authRoles" -> hash(key, value);
            // etcd 3.4 salts a password differently on each member. The auth revision covers password changes.
            case "authUsers" ->
                hash(
                        key,
                        User.parseFrom(value).toBuilder()
                                .clearPassword()
                                .build()
                                .toByteArray());
            case "meta" -> {
                if (new String(key, UTF_8).equals("scheduledCompactRev")) {
                    compactRevision = ByteBuffer.wrap(value).getLong();
                }
            }
            default -> {}
        }
    }

    private void hash(byte[] key, byte[] value) {
        digest.putString(bucket, UTF_8)
                .putInt(key.length)
                .putBytes(key)
                .putInt(value.length)
                .putBytes(value);
    }

    /** Call it once, after the walk. */
    public long finish() {
        return digest.putLong(compactRevision).hash().asLong();
    }
}
