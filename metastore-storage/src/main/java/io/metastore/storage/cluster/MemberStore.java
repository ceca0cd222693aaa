package io.metastore.storage.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.EtcdError;
import io.metastore.api.log.LevelRecord;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The member list, feature levels, cluster version and downgrade target. The apply thread changes them; readers see
 * the changes once the batch is written to the engine.
 */
public final class MemberStore {
    /** Stored in place of a member that was removed. */
    private static final byte[] REMOVED = {};

    private static final byte[] CLUSTER_VERSION = "clusterVersion".getBytes(StandardCharsets.UTF_8);

    private static final byte[] DOWNGRADE_TARGET = "downgradeTarget".getBytes(StandardCharsets.UTF_8);

    private static final byte[] LEVELS = "levels".getBytes(StandardCharsets.UTF_8);

    private final EngineReader engine;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    // Confined to the apply thread. Includes the open batch.
    private final NavigableMap<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    private final Set<Long> removed = new HashSet<>();
    private String clusterVersion = "";
    private String downgradeTarget = "";
    private LevelRecord levels = LevelRecord.getDefaultInstance();
    private boolean changed;

    // Written by the apply thread, read by all.
    private volatile Published published = new Published(List.of(), Set.of(), "", "", new Levels(List.of(), levels));

    private record Published(
            List<Member> members, Set<Long> removed, String clusterVersion, String downgradeTarget, Levels levels) {}

    public MemberStore(EngineReader engine) {
        this.engine = engine;
        reload();
    }

    /**
     * The members in ascending ID order.
     */
    public List<Member> members() {
        return published.members;
    }

    public Levels levels() {
        return published.levels;
    }

    /** The cluster's level including the open batch. Only for the apply thread. */
    public int levelNow() {
        return new Levels(members.values(), levels).level();
    }

    /** Whether the member was added to the running cluster, and has not published its attributes yet. */
    public boolean isJoining(long id) {
        return find(id).filter(member -> !member.hasStarted()).isPresent();
    }

    public Optional<Member> find(long id) {
        return published.members.stream().filter(member -> member.id() == id).findFirst();
    }

    /**
     * Whether the member was removed. Removal is permanent, because IDs are not reused.
     */
    public boolean wasRemoved(long id) {
        return published.removed.contains(id);
    }

    /**
     * The IDs of all removed members.
     */
    public Set<Long> removed() {
        return published.removed;
    }

    /**
     * Runs the listener for the current state, and then on the apply thread after each change. It
     * must not block.
     */
    public void onChange(Runnable listener) {
        listeners.add(listener);
        listener.run();
    }

    /**
     * The version that all members support, such as "3.7.0"; empty until it is committed.
     */
    public String clusterVersion() {
        return published.clusterVersion;
    }

    /**
     * The downgrade target, such as "3.6.0"; empty if no downgrade is enabled.
     */
    public String downgradeTarget() {
        return published.downgradeTarget;
    }

    /**
     * Returns the error that would reject a downgrade to this version, if any.
     */
    public Optional<EtcdError> refusalToDowngrade(ClusterVersion target) {
        return refusal(published.clusterVersion, published.downgradeTarget, target);
    }

    /**
     * Apply thread: includes the open batch.
     */
    public Optional<EtcdError> refusalToDowngradeNow(ClusterVersion target) {
        return refusal(clusterVersion, downgradeTarget, target);
    }

    /** In etcd's order (version/manager.go, DowngradeValidate). */
    private static Optional<EtcdError> refusal(String clusterVersion, String currentTarget, ClusterVersion target) {
        Optional<ClusterVersion> current = ClusterVersion.parse(clusterVersion);
        if (current.isEmpty()) {
            return Optional.of(EtcdError.CLUSTER_VERSION_UNAVAILABLE);
        }
        if (!current.get().mayGoBackTo(target)) {
            return Optional.of(EtcdError.INVALID_DOWNGRADE_TARGET_VERSION);
        }
        return currentTarget.isEmpty() ? Optional.empty() : Optional.of(EtcdError.DOWNGRADE_IN_PROCESS);
    }

    /**
     * Apply thread: the members in ID order, including the open batch.
     */
    public Collection<Member> membersNow() {
        return members.values();
    }

    /**
     * Apply thread: includes the open batch.
     */
    public Optional<Member> findNow(long id) {
        return Optional.ofNullable(members.get(id));
    }

    /**
     * Apply thread: includes the open batch.
     */
    public boolean wasRemovedNow(long id) {
        return removed.contains(id);
    }

    /** Apply thread: the level of the operator's hold, or 0. Includes the open batch. */
    public int heldLevelNow() {
        return levels.getHold().getLevel();
    }

    /** Apply thread. */
    public void remove(EngineBatch batch, long id) {
        members.remove(id);
        removed.add(id);
        batch.put(Bucket.MEMBER, keyOf(id), REMOVED);
        changed = true;
    }

    /**
     * Apply thread: adds or updates a member.
     */
    public void put(EngineBatch batch, Member member) {
        members.put(member.id(), member);
        // A stored log can found a cluster again after it has removed all members. The row below replaces the
        // removal's.
        removed.remove(member.id());
        batch.put(Bucket.MEMBER, keyOf(member.id()), member.encode());
        changed = true;
    }

    /** Apply thread. The row is in no hash and no backup, because it can differ in data from below level 3. */
    public void mergeLevels(EngineBatch batch, LevelRecord record) {
        levels = new Levels(members.values(), levels).merge(record).toRecord();
        batch.put(Bucket.META, LEVELS, levels.toByteArray());
        changed = true;
    }

    /** Apply thread. */
    public void setClusterVersion(EngineBatch batch, String version) {
        clusterVersion = version;
        batch.put(Bucket.META, CLUSTER_VERSION, version.getBytes(StandardCharsets.UTF_8));
        changed = true;
    }

    /**
     * Apply thread.
     *
     * @param target empty for none
     */
    public void setDowngradeTarget(EngineBatch batch, String target) {
        downgradeTarget = target;
        batch.put(Bucket.META, DOWNGRADE_TARGET, target.getBytes(StandardCharsets.UTF_8));
        changed = true;
    }

    /**
     * Apply thread: makes the batch's changes visible after the engine write.
     */
    public void publish() {
        if (changed) {
            published = new Published(
                    List.copyOf(members.values()),
                    Set.copyOf(removed),
                    clusterVersion,
                    downgradeTarget,
                    new Levels(members.values(), levels));
            changed = false;
            listeners.forEach(Runnable::run);
        }
    }

    /**
     * Apply thread: reloads from the engine.
     */
    public void reload() {
        members.clear();
        removed.clear();
        try (Cursor cursor = engine.cursor(Bucket.MEMBER, null, null)) {
            while (cursor.next()) {
                if (cursor.value().length == 0) {
                    removed.add(ByteBuffer.wrap(cursor.key()).getLong());
                } else {
                    Member member = Member.decode(cursor.value());
                    members.put(member.id(), member);
                }
            }
        }
        clusterVersion = text(CLUSTER_VERSION);
        downgradeTarget = text(DOWNGRADE_TARGET);
        levels = storedLevels();
        changed = true;
        publish();
    }

    private LevelRecord storedLevels() {
        byte[] stored = engine.get(Bucket.META, LEVELS);
        try {
            return stored == null ? LevelRecord.getDefaultInstance() : LevelRecord.parseFrom(stored);
        } catch (InvalidProtocolBufferException corrupt) {
            throw new IllegalStateException("the stored feature levels are corrupt", corrupt);
        }
    }

    private String text(byte[] name) {
        byte[] value = engine.get(Bucket.META, name);
        return value == null ? "" : new String(value, StandardCharsets.UTF_8);
    }

    private static byte[] keyOf(long id) {
        return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
    }
}
