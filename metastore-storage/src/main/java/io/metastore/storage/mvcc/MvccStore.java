package io.metastore.storage.mvcc;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The multi-version key-value store. The apply thread writes through {@link #writer}; any thread
 * may read.
 * <p>Reads need neither locks nor engine snapshots. A batch is written to the engine before its
 * revision is published, and a reader takes the published revision first. The records that it finds
 * are therefore never stale, and a newer one links to the record that it supersedes. Only
 * compaction removes records, and it advances the compact revision first. A read is valid if, at
 * its end, the compact revision is still at or below its revision.
 * <p>Each engine write takes the write lock, so that the apply thread (once per batch) and the
 * {@link Compactor} (once per slice) do not overwrite each other's updates.
 */
public final class MvccStore implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MvccStore.class);
    /**
     * Bounds one read of changes from history, including the previous values that watchers may
     * request. The last revision is never split.
     */
    private static final int MAX_CHANGES_BYTES = 8 << 20;

    private static final long NEVER_COMPACTED = -1;

    private final KvEngine engine;
    private final OperationCounts operations = new OperationCounts();
    private final MvccConfig config;
    private final History history;
    private final RecordCache cache;
    private final CurrentKeys keys;
    private final DbSize size = new DbSize();
    private final Hashes hashes = new Hashes(this);
    private final Compactor compactor;
    private final ReentrantLock writeLock = new ReentrantLock();
    // Replaced by restore, on the apply thread.
    private volatile KeyCounts counts;
    private volatile ReadCaches readCaches;
    // The number of snapshot restores. Guarded by writeLock.
    private long generation;
    // Written by the apply thread once the engine holds the batch; read by all.
    private volatile long currentRevision;
    private volatile long compactedRevision;
    /**
     * Seqlock for snapshot restore: odd while a restore runs. Readers retry if it changed during
     * their read.
     */
    private volatile int contents;

    private final WriteTxn writer;

    private MvccStore(KvEngine engine, MvccConfig config) {
        this.engine = engine;
        this.config = config;
        this.history = new History(engine);
        this.cache = new RecordCache(config.cacheBytes(), config.spillBytes(), engine.directory(), history);
        this.keys = new CurrentKeys(engine, cache, history, config.maxWholeBytes());
        loadRevisions();
        this.counts = new KeyCounts(engine, keys, history, currentRevision);
        this.readCaches = ReadCaches.empty(this);
        this.size.load(engine, history);
        this.compactor = new Compactor(this);
        this.writer = new WriteTxn(this);
    }

    /**
     * Loads the store from the engine without starting a thread. The caller still owns the engine.
     */
    public static MvccStore open(KvEngine engine, MvccConfig config) {
        return new MvccStore(engine, config);
    }

    public OperationCounts operations() {
        return operations;
    }

    /** Loads a key's metadata into the cache, so that a write to it does not wait for the disk. Any thread. */
    public void prefetch(Key key) {
        keys.prefetch(key);
    }

    /** Live keys as of the current revision. */
    public long liveKeys() {
        return count(KeyRange.ALL, currentRevision);
    }

    /** Newest published revision; 1 for an empty store. */
    public long currentRevision() {
        return currentRevision;
    }

    /** Oldest revision that can be read; -1 if there never was a compaction. */
    public long compactedRevision() {
        return compactedRevision;
    }

    /**
     * Evaluates a query against the published state.
     * @throws EtcdException COMPACTED or FUTURE_REVISION
     */
    public RangeResult range(RangeQuery query) {
        operations.ranges.increment();
        if (query.revision() <= 0) {
            return readPinned(current -> new PublishedView(this, current, current).range(query));
        }
        return readAt(query.revision(), view -> view.range(query));
    }

    /**
     * Like {@link #range} for threads that must not block. Returns null if the read is likely to
     * need disk I/O.
     */
    public @Nullable RangeResult rangeIfHot(RangeQuery query) {
        int content = contents;
        long current = currentRevision;
        if (isBeingReplaced(content)) {
            return null;
        }
        if (query.revision() > 0 && (query.revision() > current || query.revision() < compactedRevision)) {
            return null;
        }
        RangeResult result = CachedView.tryRead(this, query, current);
        if (result == null || content != contents || compactedRevision > current) {
            return null;
        }
        operations.ranges.increment();
        return result;
    }

    /**
     * Reads one chunk of a large range. The query must be key-ordered, unfiltered and at a pinned
     * revision (above 0). As in etcd, a sort target without an order sorts within the chunk, so
     * chunks may repeat or omit keys.
     * @param from the chunk's first key: the query's start, then {@link RangePage#next}
     * @param maxKeys the key limit; the chunk also ends with the entry that reaches half the read
     * memory limit
     */
    public RangePage page(RangeQuery query, Key from, int maxKeys) {
        return page(query, from, maxKeys, config.maxReadBytes() / 2);
    }

    /**
     * @param maxBytes the chunk ends with the entry that reaches this size
     */
    RangePage page(RangeQuery query, Key from, int maxKeys, long maxBytes) {
        if (query.revision() <= 0) {
            throw new IllegalArgumentException("pages are read at a pinned revision: " + query);
        }
        KeyRange rest = new KeyRange(from, query.range().end());
        return readAt(query.revision(), view -> {
            HeadSource.Heads heads = query.keysOnly() ? view.heads(rest, false) : view.stream(rest, maxKeys + 1L);
            return new RangeReader(query, view, 0, maxBytes).readPage(heads, maxKeys);
        });
    }

    /**
     * Counts the range's live keys at a revision (0 or less means the current one).
     */
    public long count(KeyRange range, long revision) {
        return revision <= 0
                ? readPinned(current -> new PublishedView(this, current, current).count(range))
                : readAt(revision, view -> view.count(range));
    }

    /**
     * Estimates the range's current size without reading any key. The count may miss a few hundred
     * keys at the edges, and key lengths are sampled from one key in a few hundred.
     */
    public RangeSize estimate(KeyRange range) {
        BlockCopy blocks = counts.copy(range, this::currentRevision);
        long found = 0;
        long bytes = 0;
        // The range may cover the first and last block only partly.
        for (int block = 1; block < blocks.size() - 1; block++) {
            found += blocks.count(block);
            bytes += blocks.count(block) * blocks.start(block).length();
        }
        return new RangeSize(found, bytes);
    }

    /**
     * Runs {@code reads} against the published state at one revision. If compaction passes that
     * revision meanwhile, the result or exception is discarded and {@code reads} runs again, so it
     * must have no side effects.
     */
    public <T> T read(Function<ReadView, T> reads) {
        return readPinned(current -> reads.apply(new PublishedView(this, current, current)));
    }

    /**
     * Visits the changes with {@code fromRevision <= main <= toRevision} in order, at most {@code
     * maxRevisions} whole revisions of them, and fewer if they are large. Returns the revision to
     * continue from: {@code toRevision + 1} when all were visited.
     */
    public long changes(long fromRevision, long toRevision, int maxRevisions, Consumer<Change> visitor)
            throws CompactedException {
        List<Change> found = new ArrayList<>();
        while (true) {
            int content = settledContent();
            long next = findChanges(fromRevision, toRevision, maxRevisions, found);
            // Before visiting any change, verify that none was erased meanwhile.
            checkHistory(fromRevision);
            if (content == contents) {
                found.forEach(visitor);
                return Math.max(next, fromRevision);
            }
            found.clear();
        }
    }

    /**
     * Visits the next changes of one key range, in whole revisions, if they can be found faster than by {@link #changes}.
     *
     * @param sharers the number of ranges that could share one call of {@link #changes} instead; at least 1
     * @return the revision to continue from; {@code fromRevision} if the caller must use {@link #changes}
     */
    public long changesIn(KeyRange range, long fromRevision, int sharers, Consumer<Change> visitor) {
        int content = settledContent();
        // At the compact revision itself, version chains may already be cut.
        if (fromRevision <= Math.max(0, compactedRevision) || fromRevision > currentRevision) {
            return fromRevision;
        }
        List<Change> found = new ArrayList<>();
        long next = fromRevision;
        try {
            next = readCaches.changes().read(range, fromRevision, sharers, content, found);
        } catch (RuntimeException failure) {
            if (fromRevision > compactedRevision && isStill(content)) {
                throw failure;
            }
        }
        if (fromRevision <= compactedRevision || !isStill(content)) {
            return fromRevision;
        }
        found.forEach(visitor);
        return next;
    }

    private long findChanges(long fromRevision, long toRevision, int maxRevisions, List<Change> found)
            throws CompactedException {
        checkHistory(fromRevision);
        long last = Math.min(toRevision, currentRevision);
        long next = last + 1;
        try (HistoryCursor cursor = history.walk(Math.max(0, fromRevision), 0, Math.max(0, last))) {
            long main = 0;
            int revisions = 0;
            long bytes = 0;
            while (cursor.next()) {
                if (cursor.main() != main) {
                    if (revisions == maxRevisions || bytes > MAX_CHANGES_BYTES) {
                        next = cursor.main();
                        break;
                    }
                    main = cursor.main();
                    revisions++;
                }
                Change change = cursor.change();
                bytes += change.keyValue().length + cursor.replacedBytes();
                found.add(change);
            }
        }
        return next;
    }

    /**
     * The marshaled KeyValue of the change's key at the revision before it; null if absent then, or
     * compacted. A change that creates the key has no previous value, even if the same transaction
     * deleted the key just before (etcd: watch.go).
     */
    public byte @Nullable [] keyValueBefore(Change change) {
        long revision = change.revision().main() - 1;
        if (revision < compactedRevision || change.supersedes().equals(Revision.NONE) || change.isCreation()) {
            return null;
        }
        Head before = values().peek(change.key(), change.supersedes());
        // One transaction may change a key several times.
        while (before != null && before.modRevision() > revision) {
            before = values().peek(change.key(), before.record().superseded());
        }
        return before == null || before.isTombstone() || revision < compactedRevision ? null : before.keyValue();
    }

    /** The one writer; apply thread only. */
    public WriteTxn writer() {
        return writer;
    }

    public Compactor compactor() {
        return compactor;
    }

    /**
     * etcd's HashKV of a revision (0: current), served from the cached compaction hashes if
     * possible.
     * @throws EtcdException COMPACTED or FUTURE_REVISION
     */
    public KvHash hashKv(long revision) {
        return hashes.hashKv(revision);
    }

    /**
     * The hashes of recent compactions, newest first, each computed before erasing.
     */
    public List<KvHash> compactionHashes() {
        return hashes.kept();
    }

    /** A checksum of the whole replicated state; slow. The same on all members at the same revision. */
    public int hash() {
        return hashes.hashState();
    }

    public DbSize dbSize() {
        return size;
    }

    /** Sets the allocated size to what is in use. Any thread. */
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

    /** Replaces the engine's whole content by that of a checkpoint. Apply thread only, with no batch open. */
    public void restore(Path checkpoint) {
        writeLock.lock();
        nextContent();
        try {
            counts.stopStoring(); // the counts describe the content that is being replaced
            engine.restore(checkpoint);
            generation++;
            keys.clearCache();
            readCaches = ReadCaches.empty(this);
            loadRevisions();
            counts = new KeyCounts(engine, keys, history, currentRevision);
            size.load(engine, history);
            writer.reset();
            compactor.resume();
            hashes.clear(); // last: until here an earlier job may still add one
        } finally {
            nextContent();
            writeLock.unlock();
        }
    }

    /**
     * Stops the compactor and persists the key counts. Does not close the engine.
     */
    @Override
    public void close() {
        compactor.close();
        storeCounts();
        cache.close();
    }

    /**
     * Saves the next start from replaying history to update the counts.
     */
    private void storeCounts() {
        if (!writeLock.tryLock()) {
            return; // held by a write that Raft has abandoned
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

    /** Apply thread: writes the batch and publishes it. */
    void write(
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
            if (batch.operations() > 0) {
                engine.write(batch);
            }
            for (PendingKeys.Version version : pending.all()) {
                keys.written(version.head());
            }
            index().apply(pending.all());
            size.publishPending();
            counts.publish(deltas, records, () -> {
                compactedRevision = compactMark;
                currentRevision = revision;
            });
            counts.split();
        } catch (RuntimeException | Error failure) {
            counts.stopStoring(); // the failed batch may have held counts that are no longer marked
            // dirty
            throw failure;
        } finally {
            writeLock.unlock();
        }
    }

    KvEngine engine() {
        return engine;
    }

    MvccConfig config() {
        return config;
    }

    History history() {
        return history;
    }

    CurrentKeys keys() {
        return keys;
    }

    RecordCache cache() {
        return cache;
    }

    KeyIndex index() {
        return readCaches.index();
    }

    VersionIndex versions() {
        return readCaches.versions();
    }

    ValueLoader values() {
        return readCaches.values();
    }

    long readCacheBytes() {
        return readCaches.bytes();
    }

    KeyCounts counts() {
        return counts;
    }

    Hashes hashes() {
        return hashes;
    }

    ReentrantLock writeLock() {
        return writeLock;
    }

    long lockedGeneration() {
        writeLock.lock();
        try {
            return generation;
        } finally {
            writeLock.unlock();
        }
    }

    /** Under the write lock. */
    long generation() {
        return generation;
    }

    /**
     * Begins a seqlock read, waiting for a running restore. The reader must retry unless {@link
     * #isStill} holds afterwards, because a restore does not change revisions, marks and records
     * atomically.
     */
    int settledContent() {
        int content = contents;
        while (isBeingReplaced(content)) {
            writeLock.lock(); // a restore holds the lock throughout
            try {
                content = contents;
            } finally {
                writeLock.unlock();
            }
        }
        return content;
    }

    /** Under the write lock. */
    private void nextContent() {
        int before = contents;
        contents = before + 1;
    }

    boolean isStill(int content) {
        return content == contents;
    }

    /**
     * Aborts a long read that a pending restore would have to wait for. The read is retried after
     * the restore.
     */
    void checkSettled() {
        if (isBeingReplaced()) {
            throw new IllegalStateException("a snapshot restore is in progress");
        }
    }

    boolean isBeingReplaced() {
        return isBeingReplaced(contents);
    }

    private static boolean isBeingReplaced(int content) {
        return (content & 1) != 0;
    }

    void checkNotCompacted(long revision) {
        if (revision < compactedRevision) {
            throw new EtcdException(EtcdError.COMPACTED);
        }
    }

    private void checkHistory(long fromRevision) throws CompactedException {
        long compacted = compactedRevision;
        if (fromRevision < compacted) {
            throw new CompactedException(compacted);
        }
    }

    /**
     * Reads at the published revision, and retries at a later one if compaction passed it
     * meanwhile.
     */
    private <T> T readPinned(LongFunction<T> read) {
        while (true) {
            int content = settledContent();
            long current = currentRevision;
            try {
                T result = read.apply(current);
                if (compactedRevision <= current && isStill(content)) {
                    return result;
                }
            } catch (RuntimeException failure) {
                // A read that races with erasing can fail in any way.
                if (compactedRevision <= current && isStill(content)) {
                    throw failure;
                }
            }
        }
    }

    private <T> T readAt(long revision, Function<PublishedView, T> read) {
        while (true) {
            int content = settledContent();
            long current = currentRevision;
            if (revision > current) {
                throw new EtcdException(EtcdError.FUTURE_REVISION);
            }
            checkNotCompacted(revision);
            try {
                T result = read.apply(new PublishedView(this, current, revision));
                checkNotCompacted(revision);
                if (isStill(content)) {
                    return result;
                }
            } catch (RuntimeException failure) {
                checkNotCompacted(revision);
                if (isStill(content)) {
                    throw failure;
                }
            }
        }
    }

    /**
     * Derives the revision from the newest history record, or from a compaction that erased it,
     * without scanning keys.
     */
    private void loadRevisions() {
        long scheduled = Meta.SCHEDULED_COMPACTION.read(engine, NEVER_COMPACTED)[0];
        long finished = Meta.FINISHED_COMPACTION.read(engine, NEVER_COMPACTED)[0];
        compactedRevision = Math.max(scheduled, finished);
        currentRevision = Math.max(1, Math.max(history.newest(), compactedRevision));
    }
}
