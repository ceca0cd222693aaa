package io.metastore.storage.backup;

import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmType;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.bolt.BoltBucket;
import io.metastore.storage.bolt.BoltEntries;
import io.metastore.storage.bolt.BoltSize;
import io.metastore.storage.bolt.BoltSizeException;
import io.metastore.storage.bolt.BoltStream;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.internal.StandbyRows;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.CompactionMarks;
import io.metastore.storage.mvcc.HistoryWalk;
import io.metastore.storage.mvcc.RevisionBump;
import io.metastore.storage.mvcc.RevisionGaps;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Supplier;

/**
 * Streams a point-in-time copy of the state as an etcd database file, which {@code etcdutl} can
 * check and restore (etcd: server/storage/schema). It is generated while being read, in constant
 * memory and concurrently with writes. Not thread-safe.
 */
public final class Backup implements AutoCloseable {
    /** The bucket that maps the applied index to the lineage, both as 8 bytes. etcd ignores it. */
    public static final String LINEAGE_BUCKET = "metastore_lineage";

    /** The bucket that maps the applied index to the bounds of the {@link RevisionGaps}, each as 8 bytes. etcd ignores it. */
    static final String GAPS_BUCKET = "metastore_gaps";

    private static final byte[] NOTHING = {};

    private final EngineSnapshot state;
    private final BoltStream file;
    private final long appliedIndex;
    private boolean exceedsTrackedSize;
    private Runnable onClose = () -> {};

    private Backup(EngineSnapshot state, BoltStream file, long appliedIndex) {
        this.appliedIndex = appliedIndex;
        this.state = state;
        this.file = file;
    }

    /**
     * Lays out the file.
     * @param state closed with the backup, or if this call fails
     * @param measured whether to measure all records instead of trusting the tracked size
     * @param index the state's applied index, with {@code term} as its term
     * @param storageVersion the etcd storage schema version to declare in the file
     */
    public static Backup of(EngineSnapshot state, boolean measured, long index, long term, String storageVersion) {
        return of(state, measured, index, term, storageVersion, 0);
    }

    /**
     * Lays out a file that names its source.
     * @param lineage the ID of the history in a continuous backup that the state belongs to; 0 for none
     */
    public static Backup of(
            EngineSnapshot state, boolean measured, long index, long term, String storageVersion, long lineage) {
        try {
            List<BoltBucket> buckets = buckets(state, measured, index, term, storageVersion);
            if (lineage != 0) {
                SortedMap<byte[], byte[]> source = TableEntries.newTable();
                source.put(EtcdSchema.number(index), EtcdSchema.number(lineage));
                buckets.add(table(LINEAGE_BUCKET, source));
            }
            return new Backup(state, BoltStream.open(buckets), index);
        } catch (RuntimeException failure) {
            state.close();
            throw failure;
        }
    }

    /** The index of the last log entry that the copy includes. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /**
     * The file length in bytes, a multiple of the page size.
     */
    public long totalBytes() {
        return file.totalBytes();
    }

    /**
     * Fills the array unless the file ends first. Returns the number of bytes read, or 0 at end of
     * file.
     */
    public int read(byte[] target) {
        try {
            return file.read(target);
        } catch (BoltSizeException more) {
            exceedsTrackedSize = true;
            throw more;
        }
    }

    /**
     * Whether a read failed because the data exceeded the tracked size.
     */
    public boolean isLargerThanItsAccount() {
        return exceedsTrackedSize;
    }

    /**
     * Call this if the next read will not follow immediately.
     */
    public void pause() {
        file.pause();
    }

    /** Run once, when the backup is closed. */
    public void onClose(Runnable closed) {
        onClose = closed;
    }

    @Override
    public void close() {
        file.close();
        state.close();
        Runnable closed = onClose;
        onClose = () -> {};
        closed.run();
    }

    private static List<BoltBucket> buckets(
            EngineSnapshot state, boolean measured, long index, long term, String storageVersion) {
        AuthState auth = new AuthStore(state).state();
        SortedMap<byte[], byte[]> settings = TableEntries.newTable();
        settings.put(EtcdSchema.text(EtcdSchema.AUTH_ENABLED), new byte[] {(byte) (auth.enabled() ? 1 : 0)});
        settings.put(EtcdSchema.text(EtcdSchema.AUTH_REVISION), EtcdSchema.number(auth.revision()));
        SortedMap<byte[], byte[]> users = TableEntries.newTable();
        auth.users().forEach((name, user) -> users.put(EtcdSchema.text(name), user.toByteArray()));
        SortedMap<byte[], byte[]> roles = TableEntries.newTable();
        auth.roles().forEach((name, role) -> roles.put(EtcdSchema.text(name), role.toByteArray()));

        SortedMap<byte[], byte[]> alarms = TableEntries.newTable();
        for (AlarmMember alarm : new AlarmStore(state).active(AlarmType.NONE)) {
            alarms.put(alarm.toByteArray(), NOTHING);
        }
        MemberStore memberStore = new MemberStore(state);
        SortedMap<byte[], byte[]> members = TableEntries.newTable();
        for (Member member : memberStore.members()) {
            members.put(EtcdSchema.text(Long.toHexString(member.id())), EtcdSchema.text(ClusterJson.member(member)));
        }
        SortedMap<byte[], byte[]> removed = TableEntries.newTable();
        for (long id : memberStore.removed()) {
            removed.put(EtcdSchema.text(Long.toHexString(id)), EtcdSchema.text(EtcdSchema.REMOVED));
        }
        SortedMap<byte[], byte[]> cluster = TableEntries.newTable();
        if (!memberStore.clusterVersion().isEmpty()) {
            cluster.put(EtcdSchema.text(EtcdSchema.CLUSTER_VERSION), EtcdSchema.text(memberStore.clusterVersion()));
        }
        if (!memberStore.downgradeTarget().isEmpty()) {
            cluster.put(
                    EtcdSchema.text(EtcdSchema.DOWNGRADE),
                    EtcdSchema.text(ClusterJson.downgrade(memberStore.downgradeTarget())));
        }
        SortedMap<byte[], byte[]> meta = meta(state, index, term);
        meta.put(
                EtcdSchema.text(EtcdSchema.CONF_STATE),
                EtcdSchema.text(ClusterJson.configuration(memberStore.members())));
        meta.put(EtcdSchema.text(EtcdSchema.STORAGE_VERSION), EtcdSchema.text(storageVersion));

        List<BoltBucket> buckets = new ArrayList<>(List.of(
                history(state, measured),
                BoltBucket.measured(
                        EtcdSchema.LEASE, () -> new RowEntries(state, Bucket.LEASE, null, null, Backup::fullLease)),
                table(EtcdSchema.META, meta),
                table(EtcdSchema.ALARM, alarms),
                table(EtcdSchema.CLUSTER, cluster),
                table(EtcdSchema.MEMBERS, members),
                table(EtcdSchema.MEMBERS_REMOVED, removed),
                table(EtcdSchema.AUTH, settings),
                table(EtcdSchema.AUTH_USERS, users),
                table(EtcdSchema.AUTH_ROLES, roles)));
        long[] bounds = RevisionGaps.read(state).bounds();
        if (bounds.length > 0) {
            ByteBuffer encoded = ByteBuffer.allocate(bounds.length * Long.BYTES);
            encoded.asLongBuffer().put(bounds);
            SortedMap<byte[], byte[]> gaps = TableEntries.newTable();
            gaps.put(EtcdSchema.number(index), encoded.array());
            buckets.add(table(GAPS_BUCKET, gaps));
        }
        if (StandbyRows.decode(state.get(Bucket.META, StandbyRows.stateKey())).getActive()) {
            buckets.add(BoltBucket.measured(
                    StandbyRows.BACKUP_BUCKET,
                    () -> new RowEntries(state, Bucket.META, StandbyRows.start(), StandbyRows.end(), row -> row)));
        }
        return buckets;
    }

    /** By default etcd never clears a checkpoint, so it would grant only that remainder at each renewal. */
    private static byte[] fullLease(byte[] stored) {
        return Lease.decode(stored).withoutCheckpoint().encode();
    }

    private static BoltBucket history(EngineSnapshot state, boolean measured) {
        long bump = RevisionBump.read(state);
        boolean bumped = bump != RevisionBump.NONE;
        Supplier<BoltEntries> records = () -> {
            BoltEntries history = new HistoryEntries(new HistoryWalk(state));
            return bumped ? new BumpedEntries(history, bump) : history;
        };
        BoltSize size = measured
                ? BoltSize.of(records)
                : new BoltSize(
                        HistoryWalk.recordBytes(state) + (bumped ? BumpedEntries.RECORD_BYTES : 0),
                        HistoryWalk.LONGEST_KEY_BYTES);
        return new BoltBucket(EtcdSchema.KEY, size, records);
    }

    private static SortedMap<byte[], byte[]> meta(EngineSnapshot state, long index, long term) {
        SortedMap<byte[], byte[]> meta = TableEntries.newTable();
        if (index > 0) {
            meta.put(EtcdSchema.text(EtcdSchema.CONSISTENT_INDEX), EtcdSchema.number(index));
            meta.put(EtcdSchema.text(EtcdSchema.TERM), EtcdSchema.number(term));
        }
        CompactionMarks marks = CompactionMarks.read(state);
        if (marks.scheduled() >= 0) {
            meta.put(EtcdSchema.text(EtcdSchema.SCHEDULED_COMPACTION), EtcdSchema.revision(marks.scheduled(), 0));
        }
        if (marks.finished() >= 0) {
            meta.put(EtcdSchema.text(EtcdSchema.FINISHED_COMPACTION), EtcdSchema.revision(marks.finished(), 0));
        }
        return meta;
    }

    private static BoltBucket table(String name, SortedMap<byte[], byte[]> table) {
        return BoltBucket.measured(name, () -> new TableEntries(table));
    }
}
