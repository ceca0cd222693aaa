package io.metastore.storage.state;

import com.google.common.base.Suppliers;
import io.metastore.api.EtcdError;
import io.metastore.api.log.StandbyState;
import io.metastore.api.rpc.AlarmType;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.backup.Restore;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.StateExcerpt;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.WriteTxn;
import io.metastore.storage.watch.ChangeListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine. Each batch of commands is written atomically and is then
 * published to readers. The same log entries always produce the same state and outcomes, regardless
 * of batching and restarts.
 * <p>A batch is {@code apply* commit}. Only the apply thread may call those methods, {@link
 * #saveTo} and {@link #loadFrom}. An exception from them leaves the batch undefined and must stop
 * the member. Any thread may read.
 */
public final class StateMachine implements AutoCloseable {
    private static final long REWRITE_MARGIN_BYTES = 256L << 20;

    private final KvEngine engine;
    private final MvccStore store;
    private final Lessor leases;
    private final AlarmStore alarms;
    private final MemberStore members;
    private final AuthStore auth;
    private final StandbyStore standby;
    private final List<ChangeListener> listeners = new CopyOnWriteArrayList<>();
    private final AtomicInteger openBackups = new AtomicInteger();
    private final AtomicInteger defragmentations = new AtomicInteger();
    private final AtomicInteger rewrites = new AtomicInteger();
    /**
     * Set when the tracked database size proves wrong. Later backups then measure the size.
     */
    private volatile boolean measureBackupSize;

    private volatile long backupLineage;

    private volatile StateObserver observer = StateObserver.NONE;

    // Owned by the apply thread.
    private final WriteTxn writer;
    private final StateTxn txn;
    private long publishedCompaction;
    private boolean batchOpen;

    // Written by the apply thread once the engine holds the batch and readers can see it.
    private volatile AppliedMark applied;

    private StateMachine(KvEngine engine, MvccConfig config) {
        this.engine = engine;
        this.store = MvccStore.open(engine, config);
        this.leases = Lessor.of(engine, store);
        this.alarms = new AlarmStore(engine);
        this.members = new MemberStore(engine);
        this.auth = new AuthStore(engine);
        this.standby = new StandbyStore(engine);
        this.writer = store.writer();
        this.txn = new StateTxn(writer, leases, alarms, members, auth, standby);
        this.publishedCompaction = store.compactedRevision();
        this.applied = AppliedMark.read(engine);
    }

    /**
     * Loads the state from the engine. The caller owns the engine and closes it after the state
     * machine.
     */
    public static StateMachine open(KvEngine engine, MvccConfig config) {
        return new StateMachine(engine, config);
    }

    /** The applied index that the state would have after {@link #open}. */
    public static long appliedIndexOf(StateExcerpt stored) {
        return AppliedMark.read(stored.rows()).index();
    }

    // Apply thread

    /**
     * Applies a command to the open batch. Later commands see its changes immediately; readers see
     * them after {@link #commit}.
     * @param index the index of the command's log entry
     * @param term the term of that entry
     */
    public Outcome apply(Command command, long index, long term) {
        batchOpen = true;
        if (standby.now().getActive() && StandbySteps.isLocalWrite(command)) {
            return new Outcome.Rejected(EtcdError.STANDBY);
        }
        Optional<EtcdError> alarm = refusalByAlarm(command);
        if (alarm.isPresent()) {
            return new Outcome.Rejected(alarm.get());
        }
        if (auth.stateNow().enabled()) {
            EtcdError denied = refusalByAuth(command);
            if (denied != null) {
                return new Outcome.Rejected(denied);
            }
        }
        txn.begin(index, term);
        Outcome outcome = command.applyTo(txn);
        txn.end();
        return outcome;
    }

    /**
     * Sets the memory for the response of each following command. A larger response becomes {@link Outcome.Unanswered},
     * and the command still takes effect. With 0, ranges and previous values are not even read.
     */
    public void limitResponses(long maxBytes) {
        txn.limitResponses(maxBytes);
    }

    /** The revision including the open batch. */
    public long pendingRevision() {
        return writer.revision();
    }

    /**
     * Whether the open batch is large enough that it should be committed before applying more.
     */
    public boolean isBatchLarge() {
        return writer.isLarge() || standby.hasChangedSpool();
    }

    /** Like {@link #standby}, including the open batch. */
    public StandbyState pendingStandby() {
        return standby.now();
    }

    /**
     * Writes the open batch with its applied index, publishes it, and notifies listeners. For an
     * empty batch it only advances the applied index.
     */
    public void commit(long index, long term) {
        AppliedMark mark = new AppliedMark(index, term);
        if (index <= applied.index() || term < applied.term()) {
            throw new IllegalStateException(String.format(Locale.ROOT, "commit of %s after %s", mark, applied));
        }
        mark.write(writer.batch());
        boolean skipsRevisions = writer.skipsRevisions();
        List<Change> changes = writer.publish();
        leases.publish();
        alarms.publish();
        members.publish();
        auth.publish();
        standby.publish();
        applied = mark;
        batchOpen = false;
        if (skipsRevisions) {
            publishedCompaction = store.compactedRevision();
            listeners.forEach(ChangeListener::reset);
        } else {
            tellListeners(changes);
        }
        writer.startCompactions();
    }

    /**
     * Flushes applied state to disk, so that {@link #saveTo}, which blocks commands, has little
     * left to write. May run concurrently with the apply thread.
     */
    public void prepareSave() {
        engine.flush();
    }

    /** Whether the disk has space for {@link #prepareSave}. */
    public boolean hasSpaceToFlush() {
        return engine.hasSpaceToFlush();
    }

    /** The free disk space that {@link #saveTo} needs. */
    public long saveBytes() {
        return engine.checkpointBytes();
    }

    /** Writes a consistent copy of the state into a directory that does not exist yet; fast, sharing files where it can. */
    public void saveTo(Path directory) {
        requireNoOpenBatch();
        engine.checkpoint(directory);
    }

    /** Like {@link #saveTo}, but leaves the work that grows with the state to the result, which any thread must run once. */
    public Runnable beginSaveTo(Path directory) {
        requireNoOpenBatch();
        return engine.beginCheckpoint(directory);
    }

    /**
     * Replaces the state with a copy written by {@link #saveTo}.
     */
    public void loadFrom(Path directory) {
        requireNoOpenBatch();
        auth.feed().fallBehind();
        store.restore(directory);
        leases.reload();
        alarms.reload();
        members.reload();
        auth.reload();
        standby.reload();
        publishedCompaction = store.compactedRevision();
        applied = AppliedMark.read(engine);
        listeners.forEach(ChangeListener::reset);
    }

    // Any thread

    public long appliedIndex() {
        return applied.index();
    }

    public long appliedTerm() {
        return applied.term();
    }

    public MvccStore store() {
        return store;
    }

    public Lessor leases() {
        return leases;
    }

    public MemberStore members() {
        return members;
    }

    public AlarmStore alarms() {
        return alarms;
    }

    public AuthStore auth() {
        return auth;
    }

    /** The cluster's role and progress as a standby; one volatile read. */
    public StandbyState standby() {
        return standby.published();
    }

    /**
     * The size that the quota applies to. Only {@link #defragment} reduces it.
     */
    public long dbSize() {
        return store.dbSize().allocated();
    }

    public long dbSizeInUse() {
        return store.dbSize().inUse();
    }

    /**
     * The space quota of this member.
     * @param configuredBytes 0 for the default, negative for no limit
     */
    public Quota quota(long configuredBytes) {
        return new Quota(store.dbSize(), configuredBytes);
    }

    /**
     * Replaces the observer.
     */
    public void observe(StateObserver told) {
        observer = told;
    }

    /**
     * Adds a listener. Call it before the first command or on the apply thread.
     */
    public void addListener(ChangeListener listener) {
        listeners.add(listener);
    }

    /**
     * Reclaims the space freed by compaction. Slow and blocking.
     *
     * @throws DiskSpaceException if the disk has no space for a copy of the live data; the quota is still freed
     */
    public void defragment() {
        long start = System.nanoTime();
        defragmentations.incrementAndGet();
        try {
            store.defragment();
            // The margin is smaller than in compactFiles, because this is how an operator recovers from a full disk.
            long flushBytes = engine.checkpointBytes();
            requireFreeSpace(flushBytes + Math.min(2 * dbSizeInUse(), engine.compactionBytes() + flushBytes) * 5 / 4);
            engine.compact();
        } finally {
            defragmentations.decrementAndGet();
        }
        observer.defragmented(System.nanoTime() - start);
    }

    /** Like {@link #defragment}, but leaves {@link #dbSize} and the defragmentation metrics unchanged. */
    public void compactFiles() {
        requireFreeSpace(2 * Math.min(dbSizeInUse(), engine.bytesUsed()) + REWRITE_MARGIN_BYTES);
        engine.compact();
    }

    private void requireFreeSpace(long neededBytes) {
        // The Raft snapshot keeps the old files, and a compaction that fills the disk stops the member.
        Path directory = engine.directory();
        long freeBytes = directory == null ? Long.MAX_VALUE : directory.toFile().getUsableSpace();
        if (freeBytes < neededBytes) {
            throw new DiskSpaceException(neededBytes, freeBytes);
        }
    }

    /** The total size of the engine's files; empty for the in-memory engine. */
    public OptionalLong fileBytes() {
        return engine.directory() == null ? OptionalLong.empty() : OptionalLong.of(engine.bytesUsed());
    }

    /** Marks a rewrite of the files until the result runs. It lasts while a copy from {@link #saveTo} keeps the old files. */
    public Runnable beginRewrite() {
        rewrites.incrementAndGet();
        return rewrites::decrementAndGet;
    }

    public boolean isRewriting() {
        return rewrites.get() > 0;
    }

    public boolean isDefragmenting() {
        return defragmentations.get() > 0;
    }

    /**
     * etcd's HashKV; revision 0 is the current one.
     *
     * @throws io.metastore.api.EtcdException COMPACTED or FUTURE_REVISION
     */
    public KvHash hashKv(long revision) {
        long start = System.nanoTime();
        try {
            return store.hashKv(revision);
        } finally {
            observer.hashedRevision(System.nanoTime() - start);
        }
    }

    public int hash() {
        long start = System.nanoTime();
        int hash = store.hash();
        observer.hashed(System.nanoTime() - start);
        return hash;
    }

    /**
     * Opens a backup of the current state in etcd's snapshot format. The caller closes it. Slow and
     * blocking.
     * @param storageVersion the etcd storage schema version to declare in the file
     */
    public Backup backup(String storageVersion) {
        long start = System.nanoTime();
        EngineSnapshot now = store.snapshot();
        AppliedMark mark = AppliedMark.read(now);
        Backup backup = Backup.of(now, measureBackupSize, mark.index(), mark.term(), storageVersion, backupLineage);
        openBackups.incrementAndGet();
        backup.onClose(() -> {
            openBackups.decrementAndGet();
            measureBackupSize |= backup.isLargerThanItsAccount();
            observer.backedUp(System.nanoTime() - start);
        });
        return backup;
    }

    /** Sets the {@linkplain Backup#LINEAGE_BUCKET lineage} that later backups record. It is not replicated state. */
    public void setBackupLineage(long lineage) {
        backupLineage = lineage;
    }

    /**
     * The number of open backups.
     */
    public int openBackups() {
        return openBackups.get();
    }

    /**
     * Restores an etcd-format snapshot into an empty engine, as the state of a new cluster.
     * @param members the members of that cluster
     * @param bumpRevision added to the revision; if positive, all history is marked compacted
     * @param index the applied index to record, with {@code term} as its term
     * @param progress periodically receives the number of key and value bytes read
     */
    public static void restore(
            KvEngine engine,
            BoltFile snapshot,
            List<Member> members,
            long bumpRevision,
            long index,
            long term,
            LongConsumer progress)
            throws IOException {
        Restore.into(engine, snapshot, members, bumpRevision, progress);
        EngineBatch batch = engine.newBatch();
        new AppliedMark(index, term).write(batch);
        engine.write(batch);
        engine.flush();
    }

    /**
     * Stops the background removal of compacted history. Call it after the apply thread has exited.
     */
    @Override
    public void close() {
        store.close();
    }

    /**
     * Includes the open batch, because an alarm applies from the next command on.
     */
    private Optional<EtcdError> refusalByAlarm(Command command) {
        if (alarms.noneActiveNow()) {
            return Optional.empty();
        }
        if (command.needsIntactData() && alarms.isActiveNow(AlarmType.CORRUPT)) {
            return Optional.of(EtcdError.CORRUPT);
        }
        if (command.spaceCost() > 0
                && alarms.isActiveNow(AlarmType.NOSPACE)
                && !(Reserve.covers(command) && hasReservedKeys())) {
            return Optional.of(EtcdError.NO_SPACE);
        }
        return Optional.empty();
    }

    /**
     * A command proposed before auth was enabled has no caller, and is rejected as unauthenticated.
     */
    private @Nullable EtcdError refusalByAuth(Command command) {
        if (command instanceof Command.Asked asked) {
            return access(asked.caller()).refusalOfAsked(asked.command());
        }
        return access(Caller.NOBODY).refusal(command);
    }

    private CommandAccess access(Caller caller) {
        return new CommandAccess(
                auth.stateNow(),
                caller,
                leases::scanKeysNow,
                leases::endsNow,
                Suppliers.memoize(this::hasReservedKeys));
    }

    /** Below this level a member may lack the exceptions for them, and all must apply a command alike. */
    private boolean hasReservedKeys() {
        return members.levelNow() >= FeatureLevel.RESERVED_KEYS;
    }

    private void requireNoOpenBatch() {
        if (batchOpen) {
            throw new IllegalStateException("a batch is open after index " + applied.index());
        }
    }

    private void tellListeners(List<Change> changes) {
        long revision = store.currentRevision();
        long compaction = store.compactedRevision();
        for (ChangeListener listener : listeners) {
            if (!changes.isEmpty()) {
                listener.published(revision, changes);
            }
            if (compaction != publishedCompaction) {
                listener.compacted(compaction);
            }
        }
        publishedCompaction = compaction;
    }
}
