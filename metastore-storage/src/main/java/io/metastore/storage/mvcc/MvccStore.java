package io.metastore.storage.mvcc;

import io.metastore.api.EtcdException;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.StateExcerpt;
import io.metastore.storage.mvcc.internal.cache.CacheLookups.Cache;
import io.metastore.storage.mvcc.internal.cache.ValueLoader;
import io.metastore.storage.mvcc.internal.compaction.Hashes;
import io.metastore.storage.mvcc.internal.count.BlockCopy;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.txn.CachedView;
import io.metastore.storage.mvcc.internal.txn.ChangeReader;
import io.metastore.storage.mvcc.internal.txn.PublishedView;
import io.metastore.storage.mvcc.internal.txn.RangeChanges;
import io.metastore.storage.mvcc.internal.txn.RangeReader;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import io.metastore.storage.mvcc.internal.txn.VersionSource;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version key-value store. The apply thread writes through {@link #writer}; any thread
 * may read.
 */
public final class MvccStore implements AutoCloseable {

    private final StoreState state;
    private final OperationCounts operations = new OperationCounts();
    private final DbSize size;
    private final Hashes hashes;
    private final Compactor compactor;
    private final ResponseHeap responses;
    private final WriteTxn writer;

    private MvccStore(KvEngine engine, MvccConfig config) {
        this.state = new StoreState(engine, config);
        this.size = new DbSize(state.size());
        this.hashes = new Hashes(state);
        this.compactor = new Compactor(state, hashes);
        this.responses = new ResponseHeap(config.maxReadBytes());
        this.writer = new WriteTxn(state, operations, compactor, responses);
    }

    /**
     * Loads the store from the engine without starting a thread. The caller still owns the engine.
     */
    public static MvccStore open(KvEngine engine, MvccConfig config) {
        return new MvccStore(engine, config);
    }

    /** The revision that the store would have after {@link #open}. */
    public static long revisionOf(StateExcerpt stored) {
        return StoreState.storedRevision(stored);
    }

    public OperationCounts operations() {
        return operations;
    }

    /** The hits of each read cache since the store was opened, by the cache's name. */
    public Map<String, Long> cacheHits() {
        return state.keys().lookups().totals(true);
    }

    /** The misses of each read cache, with the same keys as {@link #cacheHits}. */
    public Map<String, Long> cacheMisses() {
        return state.keys().lookups().totals(false);
    }

    /** Loads a key's metadata into the cache, so that a write to it does not wait for the disk. Any thread. */
    public void prefetch(Key key) {
        state.keys().prefetch(key);
    }

    /** Apply thread: whether writes have waited for many disk reads since the last true result. */
    public boolean needsPrefetch() {
        return state.keys().takeSlowLookups();
    }

    /** Live keys as of the current revision. */
    public long liveKeys() {
        return count(KeyRange.ALL, 0);
    }

    /** Newest published revision; 1 for an empty store. */
    public long currentRevision() {
        return state.currentRevision();
    }

    /** Oldest revision that can be read; -1 if there never was a compaction. */
    public long compactedRevision() {
        return state.compactedRevision();
    }

    public RevisionGaps gaps() {
        return state.gaps();
    }

    /**
     * Evaluates a query against the published state.
     * @throws EtcdException COMPACTED or FUTURE_REVISION
     */
    public RangeResult range(RangeQuery query) {
        operations.ranges.increment();
        return read(view -> view.range(query));
    }

    /**
     * Like {@link #range} for threads that must not block. Returns null if the read is likely to
     * need disk I/O.
     */
    public @Nullable RangeResult rangeIfHot(RangeQuery query) {
        ReadTxn txn = ReadTxn.tryBegin(state);
        if (txn == null
                || state.gaps().contains(query.revision())
                || (query.revision() > 0 && (query.revision() > txn.revision() || !txn.dependOn(query.revision())))) {
            return null;
        }
        RangeResult result = CachedView.tryRead(txn, query);
        if (result == null || !txn.isValid()) {
            return null;
        }
        operations.ranges.increment();
        return result;
    }

    /**
     * Reads one chunk of a large range. The query must be key-ordered, unfiltered and at a pinned
     * revision (above 0).
     * @param from the chunk's first key: the query's start, then {@link RangePage#next}
     * @param maxBytes the chunk ends with the entry that reaches this size
     */
    public RangePage page(RangeQuery query, Key from, int maxKeys, long maxBytes) {
        if (query.revision() <= 0) {
            throw new IllegalArgumentException("pages are read at a pinned revision: " + query);
        }
        KeyRange rest = new KeyRange(from, query.range().end());
        return ReadTxn.run(state, txn -> {
            PublishedView view = PublishedView.at(txn, query.revision());
            VersionSource.Versions versions =
                    query.keysOnly() ? view.versions(rest, false) : view.stream(rest, maxKeys + 1L);
            return new RangeReader(query, view, 0, maxBytes).readPage(versions, maxKeys);
        });
    }

    /**
     * Counts the range's live keys at a revision (0 or less means the current one).
     */
    public long count(KeyRange range, long revision) {
        return ReadTxn.run(
                state,
                txn -> PublishedView.at(txn, revision <= 0 ? txn.revision() : revision)
                        .count(range));
    }

    /**
     * Counts a range of which a paged list has read a part, and remembers the count for its next page.
     *
     * @param passed the number of the range's keys before {@code from}, a key that the list has reached
     */
    public long countPaged(KeyRange range, long revision, Key from, long passed) {
        return ReadTxn.run(state, txn -> PublishedView.at(txn, revision).countPaged(range, false, from, passed));
    }

    /**
     * Estimates the range's current size without reading any key. The count may miss a few hundred
     * keys at the edges, and key lengths are sampled from one key in a few hundred.
     */
    public RangeSize estimate(KeyRange range) {
        BlockCopy blocks = state.counts().copy(range, this::currentRevision);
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
        return responses.read(() -> ReadTxn.run(state, txn -> reads.apply(new PublishedReads(txn, responses))));
    }

    /**
     * Visits the next changes in {@code [from, to)} in bounded memory: whole revisions up to about {@code maxBytes}, or
     * a part of the first revision if that alone is larger.
     *
     * @param visitor receives each change with the length of the KeyValue that it supersedes, which counts as its size too
     * @return the position to continue from
     */
    public Revision changesBetween(
            Revision from, Revision to, int maxRevisions, long maxBytes, ObjIntConsumer<Change> visitor)
            throws CompactedException {
        ChangeReader.Page page = ReadTxn.run(state, txn -> ChangeReader.page(txn, from, to, maxRevisions, maxBytes));
        page.changes().forEach(found -> visitor.accept(found.change(), found.previousBytes()));
        return page.next();
    }

    /**
     * Visits the next changes of one key range, in whole revisions, if they can be found faster than by {@link #changesBetween}.
     *
     * @param sharers the number of ranges that could share one call of {@link #changesBetween} instead; at least 1
     * @return the revision to continue from; {@code fromRevision} if the caller must use {@link #changesBetween}
     */
    public long changesIn(KeyRange range, long fromRevision, int sharers, Consumer<Change> visitor) {
        List<Change> found = new ArrayList<>();
        long next = ReadTxn.run(state, txn -> {
            found.clear();
            // At the compact revision itself, version chains may already be cut.
            boolean searchable = fromRevision > 0 && fromRevision <= txn.revision() && txn.dependOn(fromRevision - 1);
            return searchable ? new RangeChanges(txn).read(range, fromRevision, sharers, found) : fromRevision;
        });
        state.keys().lookups().count(Cache.RANGE_CHANGES, next != fromRevision);
        found.forEach(visitor);
        return next;
    }

    /**
     * The marshaled KeyValue of the change's key at the revision before it; null if absent then, or
     * compacted. A change that creates the key has no previous value, even if the same transaction
     * deleted the key just before (etcd: watch.go).
     */
    public byte @Nullable [] keyValueBefore(Change change) {
        long revision = change.revision().main() - 1;
        if (revision < compactedRevision() || change.supersedes().equals(Revision.NONE) || change.isCreation()) {
            return null;
        }
        ValueLoader values = state.readCaches().values();
        KeyVersion before = values.peek(change.key(), change.supersedes());
        // One transaction may change a key several times.
        while (before != null && before.modRevision() > revision) {
            before = values.peek(change.key(), before.record().superseded());
        }
        return before == null || before.isTombstone() || revision < compactedRevision() ? null : before.keyValue();
    }

    /** Like {@link KvEngine#snapshot}, but without the chunks of a batch that is not committed yet. */
    public EngineSnapshot snapshot() {
        return state.rows().snapshot();
    }

    /** Reads rows that were written through {@link WriteTxn#batch} and committed. The read may run several times. */
    public <T> T readRows(Function<EngineReader, T> read) {
        return ReadTxn.run(state, txn -> state.rows().read(read));
    }

    public MvccConfig config() {
        return state.config();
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
     * The HashKV that a store with the same history computes once it has compacted to {@code compactRevision}.
     *
     * @throws EtcdException COMPACTED or FUTURE_REVISION, for either revision
     */
    public int hashKv(long revision, long compactRevision) {
        return hashes.hashKv(revision, compactRevision);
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

    public long unusedMemoryBytes() {
        return state.cache().unusedBytes();
    }

    /** Leaves the cache memory of deleted keys to the next full GC. Does not block. */
    public void releaseUnusedMemory() {
        state.cache().releaseUnused();
    }

    public DbSize dbSize() {
        return size;
    }

    /** Sets the allocated size to what is in use. Any thread. */
    public void defragment() {
        state.defragment();
    }

    /** Replaces the engine's whole content by that of a checkpoint. Apply thread only, with no batch open. */
    public void restore(Path checkpoint) {
        state.restore(checkpoint, () -> {
            writer.reset();
            compactor.resume();
            hashes.clear(); // last: until here an earlier job may still add one
        });
    }

    /**
     * Stops the compactor and persists the key counts. Does not close the engine.
     */
    @Override
    public void close() {
        compactor.close();
        state.close();
    }

    StoreState state() {
        return state;
    }
}
