package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.StateExcerpt;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RevisionGaps;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.cache.InlineValues;
import io.metastore.storage.mvcc.internal.cache.RecordCache;
import io.metastore.storage.mvcc.internal.count.KeyCounts;
import io.metastore.storage.mvcc.internal.count.LiveDelta;
import io.metastore.storage.mvcc.internal.index.PendingKeys;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.SizeAccount;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state that the store's readers, its writer and compaction share.
 *
 * <p>Each engine write takes the write lock, so that the apply thread (once per batch) and compaction (once per slice)
 * do not overwrite each other's updates. Readers take no lock; see {@link ReadTxn}.
 */
public final class StoreState {
    private static final Logger LOG = LoggerFactory.getLogger(StoreState.class);
    private static final long NEVER_COMPACTED = -1;

    private final KvEngine engine;
    private final MvccConfig config;
    private final History history;
    private final ReadPins pins = new ReadPins();
    private final RecordCache cache;
    private final CurrentKeys keys;
    private final Staging staging;
    private final CommittedRows rows;
    private final SizeAccount size = new SizeAccount();
    private final ReentrantLock writeLock = new ReentrantLock();

    // Replaced by restore, on the apply thread.
    private volatile KeyCounts counts;
    private volatile ReadCaches readCaches;

    // Written by the apply thread once the engine holds the batch; read by all.
    private volatile long currentRevision;
    private volatile long compactedRevision;
    private volatile RevisionGaps gaps = RevisionGaps.NONE;

    /** Seqlock for snapshot restore: odd while a restore runs. Changed under the write lock. */
    private final AtomicInteger epoch = new AtomicInteger();

    public StoreState(KvEngine engine, MvccConfig config) {
        this.engine = engine;
        this.config = config;
        this.history = new History(engine);
        this.cache = new RecordCache(config.cacheBytes(), config.spillBytes(), engine.directory(), history);
        this.keys = new CurrentKeys(engine, cache, history, new InlineValues(config, size::inUse));
        this.staging = new Staging(engine, history, keys);
        this.rows = new CommittedRows(engine);
        load();
    }

    public KvEngine engine() {
        return engine;
    }

    public MvccConfig config() {
        return config;
    }

    public History history() {
        return history;
    }

    public RecordCache cache() {
        return cache;
    }

    public CurrentKeys keys() {
        return keys;
    }

    public SizeAccount size() {
        return size;
    }

    public KeyCounts counts() {
        return counts;
    }

    public ReadCaches readCaches() {
        return readCaches;
    }

    public ReentrantLock writeLock() {
        return writeLock;
    }

    public long currentRevision() {
        return currentRevision;
    }

    public long compactedRevision() {
        return compactedRevision;
    }

    public RevisionGaps gaps() {
        return gaps;
    }

    /** Apply thread: call it before the revision that follows a new gap is published. */
    public void publishGaps(RevisionGaps next) {
        gaps = next;
    }

    public ReadPins pins() {
        return pins;
    }

    public CommittedRows rows() {
        return rows;
    }

    /** Apply thread: writes one chunk of a large batch without publishing it. */
    public void stage(TrackedBatch chunk, PendingKeys pending, List<LiveDelta> deltas) {
        stage(chunk, pending.versions(), () -> counts.stage(deltas));
    }

    /** Like {@link #stage} for the ascending tombstones of one revision. */
    void stageTombstones(TrackedBatch chunk, List<KeyVersion> tombstones) {
        stage(chunk, tombstones, () -> counts.stageTombstones(tombstones));
    }

    private void stage(TrackedBatch chunk, List<KeyVersion> versions, Runnable count) {
        writeLock.lock();
        try {
            rows.pin();
            staging.prepare(chunk, currentRevision);
            engine.write(chunk.target());
            keys.staged(versions);
            readCaches.index().apply(versions);
            count.run();
        } finally {
            writeLock.unlock();
        }
    }

    /** Apply thread: writes the batch, and publishes it together with its staged chunks. */
    public void write(
            EngineBatch batch,
            PendingKeys pending,
            List<LiveDelta> deltas,
            int records,
            long revision,
            long compactMark) {
        writeLock.lock();
        try {
            if (records > 0) {
                counts.store(batch, currentRevision);
                size.writePending(batch);
            }
            staging.finish(batch);
            if (batch.operations() > 0) {
                engine.write(batch);
            }
            rows.unpin();
            updateCaches(pending);
            size.publishPending();
            counts.publish(deltas, records, () -> {
                compactedRevision = compactMark;
                currentRevision = revision;
            });
            counts.split();
        } catch (RuntimeException | Error failure) {
            counts.stopStoring(); // the failed batch may have held counts that are no longer marked dirty
            throw failure;
        } finally {
            writeLock.unlock();
        }
    }

    private void updateCaches(PendingKeys written) {
        List<KeyVersion> versions = written.versions();
        versions.forEach(keys::written);
        readCaches.index().apply(versions);
    }

    /** Sets the allocated size to the size in use. */
    public void defragment() {
        writeLock.lock();
        try {
            EngineBatch batch = engine.newBatch();
            size.writeDefragmented(batch);
            engine.write(batch);
            size.publishDefragmented();
        } finally {
            writeLock.unlock();
        }
    }

    /** Replaces the engine's content, and runs {@code restored} before readers and compaction continue. */
    public void restore(Path checkpoint, Runnable restored) {
        writeLock.lock();
        epoch.incrementAndGet();
        try {
            counts.stopStoring(); // the counts describe the content that is being replaced
            rows.unpin();
            engine.restore(checkpoint);
            keys.clearCache();
            load();
            restored.run();
        } finally {
            epoch.incrementAndGet();
            writeLock.unlock();
        }
    }

    public int epoch() {
        return epoch.get();
    }

    /** Returns the epoch, after waiting for a running restore. */
    public int settledEpoch() {
        int seen = epoch.get();
        if (!isRestoring(seen)) {
            return seen;
        }
        writeLock.lock(); // a restore holds the lock throughout
        try {
            return epoch.get();
        } finally {
            writeLock.unlock();
        }
    }

    static boolean isRestoring(int epoch) {
        return (epoch & 1) != 0;
    }

    /** Aborts a long read that a pending restore would have to wait for. */
    public void abortIfRestorePending() {
        if (isRestoring(epoch.get())) {
            throw new IllegalStateException("a snapshot restore is in progress");
        }
    }

    public void close() {
        rows.unpin();
        storeCounts();
        cache.close();
    }

    /** Saves the next start from replaying history to update the counts. */
    private void storeCounts() {
        if (!writeLock.tryLock()) {
            return; // the lock is held by a write that Raft has abandoned
        }
        try {
            EngineBatch batch = engine.newBatch();
            counts.storeAll(batch, currentRevision);
            engine.write(batch);
        } catch (EngineException failure) {
            LOG.debug("key counts not stored; the next start rebuilds them", failure);
        } finally {
            writeLock.unlock();
        }
    }

    private void load() {
        staging.rollBack();
        readCaches = ReadCaches.empty(keys, history, config.cacheBytes(), this::abortIfRestorePending);
        loadRevisions();
        counts = new KeyCounts(engine, keys, history, currentRevision);
        size.load(engine, history);
    }

    /** Derives the revision from the newest history record, or from a later compaction or gap. */
    private void loadRevisions() {
        compactedRevision = storedCompaction(engine);
        pins.reset(compactedRevision);
        gaps = RevisionGaps.read(engine);
        currentRevision = storedRevision(engine, history.newest());
    }

    /** The revision of the stored state, without the chunks of an unfinished batch. */
    public static long storedRevision(StateExcerpt excerpt) {
        return storedRevision(excerpt.rows(), History.newestIn(excerpt));
    }

    private static long storedRevision(EngineReader engine, long newestRecord) {
        long[] staged = Meta.STAGED.read(engine, 0, 0);
        return staged[1] > 0
                ? staged[0]
                : Math.max(
                        Math.max(1, newestRecord),
                        Math.max(
                                storedCompaction(engine),
                                RevisionGaps.read(engine).end()));
    }

    private static long storedCompaction(EngineReader engine) {
        return Math.max(
                Meta.SCHEDULED_COMPACTION.read(engine, NEVER_COMPACTED)[0],
                Meta.FINISHED_COMPACTION.read(engine, NEVER_COMPACTED)[0]);
    }
}
