package io.metastore.server.internal.features.etcdimport;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Checks that etcd's database holds everything in its WAL, and derives the imported member's identity.
 *
 * <p>Entries past the stored commit index count too, because the leader may have committed them. Every committed entry is
 * in a quorum's WALs, so a quorum of members that pass this check with equal data has all of them. The new cluster ID is a
 * hash of that data: members that imported different data reject each other's connections.
 */
public final class ImportCheck implements EtcdWal.Visitor {
    static final String REMEDY = "If a quorum already serves on MetaStore, remove this member and add it again with an"
            + " empty data directory. Otherwise roll back any imported member (replace its directory member by "
            + EtcdImport.ORIGINAL + "), start etcd on all members, stop the clients, put one key, stop all members with"
            + " SIGTERM, and retry; or restore one etcd snapshot on all members";
    static final String USE_SNAPSHOT = ": migrate with etcdctl snapshot save and metastore snapshot restore";
    private static final long NONE = Long.MAX_VALUE;

    // WAL record types.
    private static final int METADATA = 1;
    private static final int ENTRY = 2;
    private static final int HARD_STATE = 3;
    private static final int SNAPSHOT = 5;

    private final EtcdDatabase database;
    private final NavigableMap<Long, EtcdMemberChange> memberChanges = new TreeMap<>();
    private final NavigableMap<Long, ProtoFields> snapshots = new TreeMap<>();
    private Identity original = new Identity(0, 0);
    private long term;
    private long commitIndex;
    private long firstIndex = NONE;
    private long firstUnapplied = NONE;
    private boolean hasV2Keys;

    /** The imported member, and the Raft term of its WAL. */
    public record Result(Identity identity, List<Member> members, long term) {

        /** etcdutl restores at term 1, and etcd's first election raises that. Only an import in place keeps its revision. */
        public OptionalLong bumpRevision() {
            return term > 1 ? OptionalLong.of(0) : OptionalLong.empty();
        }
    }

    private ImportCheck(EtcdDatabase database) {
        this.database = database;
    }

    /** @throws IOException with the cause and a remedy, if the member cannot be imported */
    static Result run(EtcdWal wal, BoltFile file, Path snapDir, Progress progress) throws IOException {
        ImportCheck check = new ImportCheck(EtcdDatabase.scan(file, progress));
        try {
            wal.read(check);
            return check.finish(snapDir);
        } catch (RuntimeException malformed) {
            throw new IOException("the WAL or the Raft snapshot has a malformed record: " + malformed, malformed);
        }
    }

    @Override
    public void record(int type, ProtoFields data) throws IOException {
        switch (type) {
            case METADATA -> original = new Identity(/* clusterId= */ data.number(2), /* memberId= */ data.number(1));
            case ENTRY -> append(EtcdEntry.of(data));
            case HARD_STATE -> {
                term = data.number(1);
                commitIndex = data.number(3);
            }
            case SNAPSHOT -> snapshots.put(data.number(1), data); // by index
            default -> {} // a checksum
        }
    }

    private void append(EtcdEntry entry) throws IOException {
        if (entry.index() <= firstUnapplied) { // an entry replaces all earlier ones from its index on
            firstUnapplied = entry.mayChange(database) ? entry.index() : NONE;
        }
        firstIndex = Math.min(firstIndex, entry.index());
        memberChanges.tailMap(entry.index()).clear();
        entry.memberChange().ifPresent(change -> memberChanges.put(entry.index(), change));
        hasV2Keys |= entry.writesV2Key();
    }

    private Result finish(Path snapDir) throws IOException {
        // The stored commit index can lag behind the applied index.
        long committed = Math.max(commitIndex, database.appliedIndex());
        Map.Entry<Long, ProtoFields> snapshot = snapshots.floorEntry(committed);
        if (snapshot == null) {
            throw new IOException("the WAL is incomplete, it has no snapshot record" + USE_SNAPSHOT);
        }
        if (commitIndex > snapshot.getKey() && firstIndex > snapshot.getKey() + 1) {
            throw new IOException("the WAL is incomplete, it lacks entry " + (snapshot.getKey() + 1) + USE_SNAPSHOT);
        }
        long missing = snapshot.getKey() > database.appliedIndex() ? snapshot.getKey() : firstUnapplied;
        if (missing != NONE) {
            throw unapplied(missing, database);
        }
        EtcdSnapshot base = EtcdSnapshot.read(snapshot.getValue(), snapDir, !database.ownsMembers());
        List<Member> members = EtcdMembership.derive(
                database, base, memberChanges.tailMap(snapshot.getKey(), false).values(), committed);
        if (members.stream().noneMatch(member -> member.id() == original.memberId())) {
            throw new IOException("this member was removed, or has not finished joining. " + REMEDY);
        }
        if (hasV2Keys || base.hasV2Keys()) {
            throw new IOException("it has v2 keys, which MetaStore does not serve; to drop them" + USE_SNAPSHOT);
        }
        Hasher clusterId =
                Hashing.sha256().newHasher().putLong(original.clusterId()).putLong(database.dataHash());
        members.forEach(member -> clusterId.putBytes(member.toProto().toByteArray()));
        return new Result(new Identity(clusterId.hash().asLong(), original.memberId()), members, term);
    }

    static IOException unapplied(long index, EtcdDatabase database) {
        return new IOException("the WAL has writes that the database may lack (entry " + index + ", database at "
                + database.appliedIndex() + "). " + REMEDY);
    }
}
