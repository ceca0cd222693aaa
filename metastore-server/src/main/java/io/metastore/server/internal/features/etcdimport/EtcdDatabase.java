package io.metastore.server.internal.features.etcdimport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.server.internal.features.backup.DataDigest;
import io.metastore.server.internal.features.backup.EtcdJson;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltVisitor;
import io.metastore.storage.cluster.ClusterVersion;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Summarizes etcd's database in one pass: how far it has applied the WAL, its members, and a digest of its data. */
final class EtcdDatabase implements BoltVisitor {
    private final Progress progress;
    private final DataDigest digest = new DataDigest();
    private final Map<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    private final Set<Long> removed = new HashSet<>();
    private final Set<Long> leases = new HashSet<>();
    private String bucket = "";
    private long bytesRead;
    private long appliedIndex;
    private long compactRevision;
    private long dataHash;
    /** The minor cluster version; 0 if the cluster has not decided it yet. */
    private long minorVersion;

    private EtcdConfState configuration = EtcdConfState.NONE;

    private EtcdDatabase(Progress progress) {
        this.progress = progress;
    }

    static EtcdDatabase scan(BoltFile file, Progress progress) throws IOException {
        EtcdDatabase database = new EtcdDatabase(progress);
        progress.begin("checking", file.totalBytes());
        try {
            file.walk(database);
        } catch (RuntimeException malformed) {
            throw new IOException("bucket " + database.bucket + " of the database is corrupt: " + malformed, malformed);
        }
        database.dataHash = database.digest.finish();
        return database;
    }

    @Override
    public void bucket(byte[] name) {
        bucket = new String(name, UTF_8);
        digest.bucket(name);
    }

    @Override
    public void entry(byte[] key, byte[] value) throws IOException {
        digest.entry(key, value);
        switch (bucket) {
            case "lease" -> leases.add(ByteBuffer.wrap(key).getLong());
            case "members" ->
                members.put(
                        memberId(key), EtcdJson.parse(new String(value, UTF_8)).member(memberId(key)));
            case "cluster" -> readCluster(new String(key, UTF_8), new String(value, UTF_8));
            case "members_removed" -> removed.add(memberId(key));
            case "meta" -> readMeta(new String(key, UTF_8), ByteBuffer.wrap(value));
            default -> {}
        }
        bytesRead += key.length + value.length;
        progress.at(bytesRead);
    }

    private void readMeta(String name, ByteBuffer value) {
        if (name.equals("consistent_index")) {
            appliedIndex = value.getLong();
        } else if (name.equals("scheduledCompactRev")) {
            compactRevision = value.getLong();
        } else if (name.equals("confState")) {
            configuration = EtcdConfState.of(EtcdJson.parse(UTF_8.decode(value).toString()));
        }
    }

    private static long memberId(byte[] key) {
        return Long.parseUnsignedLong(new String(key, UTF_8), 16);
    }

    private void readCluster(String name, String value) {
        if (name.equals("clusterVersion")) {
            minorVersion = ClusterVersion.parse(value)
                    .orElseThrow(() -> new IllegalArgumentException("cluster version " + value))
                    .minor();
        }
    }

    /** Whether this etcd reads its members from the database instead of the v2 store. */
    boolean ownsMembers() {
        return minorVersion >= 6;
    }

    /** Whether this etcd also builds its Raft configuration from those members. */
    boolean ownsRoles() {
        return minorVersion >= 7;
    }

    /** The copy of the Raft configuration that etcd maintains since 3.5, or {@link EtcdConfState#NONE}. */
    EtcdConfState configuration() {
        return minorVersion >= 5 ? configuration : EtcdConfState.NONE;
    }

    /** The members, ordered by ID. */
    Map<Long, Member> members() {
        return members;
    }

    boolean wasRemoved(long member) {
        return removed.contains(member);
    }

    boolean hasLease(long id) {
        return leases.contains(id);
    }

    /** A lower bound: etcd does not store the index of every entry that it applies. */
    long appliedIndex() {
        return appliedIndex;
    }

    long compactRevision() {
        return compactRevision;
    }

    long dataHash() {
        return dataHash;
    }
}
