package io.metastore.storage.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.MemberProfile;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltVisitor;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.internal.StandbyRows;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.CompactionMarks;
import io.metastore.storage.mvcc.HistoryImport;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.RevisionBump;
import io.metastore.storage.mvcc.RevisionGaps;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.LongConsumer;

/**
 * Imports an etcd database into an empty engine: keys with their history, leases, alarms, users and
 * roles. The cluster identity and membership are not imported (etcd:
 * etcdutl/snapshot/v3_snapshot.go).
 */
public final class Restore {
    /** Each member imports its own state, possibly with another release, and all must begin with the same profiles. */
    private static final int IMPORTED_LEVEL = 2;

    private static final int IMPORTED_SUPPORTED_LEVEL = 4;

    private static final int LEASES_PER_BATCH = 1 << 14;

    private final KvEngine engine;
    private final Lessor lessor;
    private final EngineBatch batch;
    private final HistoryImport history;
    private final LongConsumer progress;

    /** The revision of the latest {@link RevisionBump}. */
    private long emptyRevision;

    private Restore(KvEngine engine, long fileBytes, LongConsumer progress) {
        this.engine = engine;
        this.lessor = new Lessor(engine);
        this.batch = engine.newBatch();
        this.history = new HistoryImport(engine, new Attachments(), fileBytes);
        this.progress = progress;
    }

    /**
     * Fills the engine, whose contents are unusable after a failure.
     * @param members the members of the new cluster
     * @param bumpRevision added to the revision; if positive, all history is marked compacted
     * @param progress periodically receives the number of key and value bytes read
     * @throws DamagedSnapshotException if the file does not contain valid etcd data
     */
    public static void into(
            KvEngine engine, BoltFile file, List<Member> members, long bumpRevision, LongConsumer progress)
            throws IOException {
        Restore restore = new Restore(engine, file.totalBytes(), progress);
        try (restore.history) {
            file.walk(restore.new Entries());
            restore.finish(new EtcdSnapshotReader(file), members, bumpRevision);
        }
    }

    /** Adds the state of a standby, which {@link #into} omits, so that the standby's log can be replayed. */
    public static void standbyState(KvEngine engine, BoltFile file) throws IOException {
        new EtcdSnapshotReader(file).walk(StandbyRows.BACKUP_BUCKET, (key, value) -> {
            EngineBatch row = engine.newBatch();
            row.put(Bucket.META, key, value);
            engine.write(row);
        });
    }

    private void finish(EtcdSnapshotReader reader, List<Member> members, long bumpRevision) throws IOException {
        CompactionMarks marks = reader.compaction();
        RevisionGaps gaps = reader.gaps();
        if (gaps.end() > 0) {
            gaps.write(batch);
        }
        long scheduledCompaction = marks.scheduled();
        if (bumpRevision > 0) {
            // After an earlier bump, only the compaction marks record the current revision.

            long newest =
                    Math.max(Math.max(history.newest(), emptyRevision), Math.max(scheduledCompaction, gaps.end()));
            if (bumpRevision > Long.MAX_VALUE / 2 - newest) {
                throw new DamagedSnapshotException(
                        String.format(Locale.ROOT, "revision %d cannot be bumped by %d", newest, bumpRevision));
            }
            scheduledCompaction = newest + bumpRevision;
            emptyRevision = scheduledCompaction;
        }
        if (emptyRevision > Math.max(history.newest(), scheduledCompaction)) {
            throw new DamagedSnapshotException(
                    String.format(Locale.ROOT, "the record at revision %d has no key", emptyRevision));
        }
        history.finish(new CompactionMarks(scheduledCompaction, marks.finished()));
        if (emptyRevision != RevisionBump.NONE) {
            RevisionBump.write(batch, emptyRevision);
        }
        lessor.detachFromUnknown(batch);
        EtcdSnapshotReader.Auth auth = reader.auth();
        AuthStore.restore(batch, auth.enabled(), auth.revision(), auth.users(), auth.roles());
        MemberStore memberStore = new MemberStore(engine);
        members.forEach(member -> memberStore.put(batch, member));
        memberStore.mergeLevels(batch, importedProfiles(members));
        write();
    }

    /** Members that have served under etcd keep the cluster's level down until they start. */
    private static LevelRecord importedProfiles(List<Member> members) {
        LevelRecord.Builder record = LevelRecord.newBuilder();
        for (Member member : members) {
            if (!member.clientUrls().isEmpty()) {
                record.addProfiles(MemberProfile.newBuilder()
                        .setMemberId(member.id())
                        .setSupportedLevel(IMPORTED_SUPPORTED_LEVEL)
                        .setAcceptedLevel(IMPORTED_LEVEL)
                        .setDirectoryLevel(IMPORTED_LEVEL));
            }
        }
        return record.build();
    }

    private void write() {
        engine.write(batch);
        batch.clear();
        lessor.publish();
    }

    /** Updates lease attachments while the history is imported. */
    private final class Attachments implements HistoryImport.LeaseListener {
        @Override
        public void moved(EngineBatch of, Key key, long fromLease, long toLease) {
            if (fromLease != Lease.NONE) {
                lessor.detach(of, fromLease, key);
            }
            if (toLease != Lease.NONE) {
                lessor.attach(of, toLease, key);
            }
        }

        @Override
        public void written() {
            lessor.publish();
        }
    }

    /** Imports entries in file order, and skips the buckets that a restore does not need. */
    private final class Entries implements BoltVisitor {
        private static final int PROGRESS_STEP = 1 << 20;

        private final AlarmStore alarms = new AlarmStore(engine);
        private String bucket = "";
        private long bytes;
        private long reportedBytes;
        private int inBatch;

        @Override
        public void bucket(byte[] name) {
            bucket = new String(name, StandardCharsets.UTF_8);
        }

        @Override
        public void entry(byte[] key, byte[] value) throws IOException {
            try {
                take(key, value);
            } catch (RuntimeException | InvalidProtocolBufferException corrupt) {
                throw new DamagedSnapshotException(
                        String.format(Locale.ROOT, "bucket %s: %s", bucket, corrupt.getMessage()), corrupt);
            }
            bytes += key.length + value.length;
            if (bytes - reportedBytes >= PROGRESS_STEP) {
                reportedBytes = bytes;
                progress.accept(bytes);
            }
        }

        private void take(byte[] key, byte[] value) throws IOException {
            switch (bucket) {
                case EtcdSchema.KEY -> change(key, value);
                case EtcdSchema.LEASE -> {
                    lessor.grant(batch, Lease.decode(value).withoutCheckpoint());
                    flushIfBatchFull();
                }
                case EtcdSchema.ALARM -> {
                    AlarmMember alarm = AlarmMember.parseFrom(key);
                    alarms.activate(batch, alarm.getMemberID(), alarm.getAlarmValue());
                }
                case StandbyRows.BACKUP_BUCKET -> {
                    if (Arrays.equals(key, StandbyRows.stateKey())
                            && StandbyRows.decode(value).getSeeds() == 0) {
                        throw new DamagedSnapshotException("the data is from a standby that had not finished seeding");
                    }
                }
                // Other buckets are read later, describe the former cluster, or are unknown to this release.
                default -> {}
            }
        }

        private void change(byte[] key, byte[] value) throws DamagedSnapshotException {
            Revision at = EtcdSnapshotReader.revisionOf(key);
            if (value.length == 0) {
                emptyRevision = at.main();
            } else {
                history.add(at.main(), at.sub(), EtcdSnapshotReader.isTombstone(key), value);
            }
        }

        private void flushIfBatchFull() {
            if (++inBatch == LEASES_PER_BATCH) {
                inBatch = 0;
                write();
            }
        }
    }
}
