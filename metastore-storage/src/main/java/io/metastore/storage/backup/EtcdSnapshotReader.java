package io.metastore.storage.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.rpc.Role;
import io.metastore.api.rpc.User;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltVisitor;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.CompactionMarks;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.RevisionGaps;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Decodes the buckets of an etcd database. Each method reads only the buckets that it needs. Not thread-safe. */
public final class EtcdSnapshotReader {
    private static final int REVISION_BYTES = 2 * Long.BYTES + 1;

    private final BoltFile file;

    /** Receives the history in revision order. */
    public interface HistoryVisitor {
        /** The marshaled KeyValue is empty in the record of a revision bump. */
        void change(Revision at, boolean tombstone, byte[] keyValue) throws IOException;
    }

    /** The auth state, with users and roles by name. */
    public record Auth(boolean enabled, long revision, Map<String, User> users, Map<String, Role> roles) {}

    interface EntryVisitor {
        void entry(byte[] key, byte[] value) throws IOException;
    }

    public EtcdSnapshotReader(BoltFile file) {
        this.file = file;
    }

    /** The length of the database. */
    public long totalBytes() {
        return file.totalBytes();
    }

    public void history(HistoryVisitor visitor) throws IOException {
        walk(EtcdSchema.KEY, (key, value) -> visitor.change(revisionOf(key), isTombstone(key), value));
    }

    public void leases(Consumer<Lease> visitor) throws IOException {
        walk(EtcdSchema.LEASE, (key, value) -> visitor.accept(Lease.decode(value)));
    }

    public CompactionMarks compaction() throws IOException {
        Map<String, byte[]> meta = table(EtcdSchema.META);
        long finished = markOf(meta.get(EtcdSchema.FINISHED_COMPACTION));
        return new CompactionMarks(Math.max(finished, markOf(meta.get(EtcdSchema.SCHEDULED_COMPACTION))), finished);
    }

    /** etcd keeps the bucket when it restores a snapshot, and may then fill a gap. So the bucket counts only at its own index. */
    public RevisionGaps gaps() throws IOException {
        byte[] index = table(EtcdSchema.META).get(EtcdSchema.CONSISTENT_INDEX);
        LongStream.Builder bounds = LongStream.builder();
        walk(Backup.GAPS_BUCKET, (key, value) -> {
            LongBuffer numbers = ByteBuffer.wrap(value).asLongBuffer();
            while (Arrays.equals(key, index) && numbers.hasRemaining()) {
                bounds.add(numbers.get());
            }
        });
        try {
            return RevisionGaps.of(bounds.build().toArray());
        } catch (IllegalArgumentException corrupt) {
            throw new DamagedSnapshotException("bucket " + Backup.GAPS_BUCKET + ": " + corrupt.getMessage(), corrupt);
        }
    }

    public Auth auth() throws IOException {
        Map<String, User> users = new LinkedHashMap<>();
        Map<String, Role> roles = new LinkedHashMap<>();
        decode(EtcdSchema.AUTH_USERS, (key, value) -> users.put(text(key), User.parseFrom(value)));
        decode(EtcdSchema.AUTH_ROLES, (key, value) -> roles.put(text(key), Role.parseFrom(value)));
        Map<String, byte[]> settings = table(EtcdSchema.AUTH);
        byte[] revision = settings.getOrDefault(EtcdSchema.AUTH_REVISION, EtcdSchema.number(1));
        if (revision.length < Long.BYTES) {
            throw new DamagedSnapshotException("bucket auth: the revision is truncated");
        }
        boolean enabled = Arrays.equals(settings.get(EtcdSchema.AUTH_ENABLED), new byte[] {1});
        return new Auth(enabled, ByteBuffer.wrap(revision).getLong(), users, roles);
    }

    void walk(String bucket, EntryVisitor visitor) throws IOException {
        file.walk(new BoltVisitor() {
            private boolean wanted;

            @Override
            public void bucket(byte[] name) {
                wanted = text(name).equals(bucket);
            }

            @Override
            public boolean skipsBucket() {
                return !wanted;
            }

            @Override
            public void entry(byte[] key, byte[] value) throws IOException {
                visitor.entry(key, value);
            }
        });
    }

    static Revision revisionOf(byte[] key) throws DamagedSnapshotException {
        if (key.length < REVISION_BYTES || key[Long.BYTES] != '_') {
            throw new DamagedSnapshotException("a key of " + key.length + " bytes is not a revision");
        }
        ByteBuffer numbers = ByteBuffer.wrap(key);
        return new Revision(numbers.getLong(), numbers.getLong(Long.BYTES + 1));
    }

    static boolean isTombstone(byte[] key) {
        return key.length > REVISION_BYTES && key[REVISION_BYTES] == 't';
    }

    private void decode(String bucket, EntryVisitor visitor) throws IOException {
        try {
            walk(bucket, visitor);
        } catch (InvalidProtocolBufferException corrupt) {
            throw new DamagedSnapshotException("bucket " + bucket + ": " + corrupt.getMessage(), corrupt);
        }
    }

    private Map<String, byte[]> table(String bucket) throws IOException {
        Map<String, byte[]> table = new HashMap<>();
        walk(bucket, (key, value) -> table.put(text(key), value));
        return table;
    }

    private static long markOf(byte @Nullable [] stored) throws DamagedSnapshotException {
        return stored == null ? -1 : revisionOf(stored).main();
    }

    private static String text(byte[] bytes) {
        return new String(bytes, UTF_8);
    }
}
