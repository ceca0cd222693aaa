package io.metastore.storage.mvcc;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.mvcc.internal.cache.ValueLoader;
import io.metastore.storage.mvcc.internal.compaction.Erasure;
import io.metastore.storage.mvcc.internal.count.LiveDelta;
import io.metastore.storage.mvcc.internal.index.PendingKeys;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyValues;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.txn.AscendingReader;
import io.metastore.storage.mvcc.internal.txn.ChangedRanges;
import io.metastore.storage.mvcc.internal.txn.PendingView;
import io.metastore.storage.mvcc.internal.txn.RangeReader;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import io.metastore.storage.mvcc.internal.txn.TombstoneChunk;
import io.metastore.storage.mvcc.internal.txn.TrackedBatch;
import io.metastore.storage.mvcc.internal.txn.VersionSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The one open batch of changes: many commands, each seeing those before it. Confined to the apply
 * thread.
 * <p>A batch is {@code (begin … end)* commit}. Between {@code begin} and {@code end} one command
 * makes its changes, which share a main revision; nothing is visible to others before {@code
 * commit} has completed.
 *
 * <p>A batch that outgrows its memory is staged: written to the engine in chunks, above the published revision. Where
 * the chunks end affects no result.
 */
public final class WriteTxn implements ReadView {
    private static final int NO_CHANGE = 0;

    /** The heap for one chunk. The puts of one request of the default maximum size fit. */
    private static final int CHUNK_BYTES = 6 << 20;

    /** Later chunks are small enough to die in the young generation. Full collections could cause an election. */
    private static final int LATER_CHUNK_BYTES = 512 << 10;

    /** The heap for one change, in addition to the copies of its key and value. */
    private static final int CHANGE_BYTES = 400;

    /** Watchers read a batch from history if its events exceed this, including previous values. */
    private static final int MAX_EVENT_BYTES = 4 << 20;

    private static final int LARGE_BATCH_BYTES = 1 << 20;

    /** A staged deletion continues in {@link TombstoneChunk}s after one key per this many bytes of a chunk. */
    private static final int CHUNK_BYTES_PER_DELETED_KEY = 3 << 10;

    private static final int LOOKUP_KEYS = 1024;
    private static final int LOOKUP_KEY_BYTES = 256 << 10;

    private final StoreState store;
    private final OperationCounts operations;
    private final Compactor compactor;
    private final ResponseHeap responses;
    private final EngineBatch batch;
    private final TrackedBatch otherRows;
    private final TombstoneChunk tombstones;
    private final PendingKeys pending = new PendingKeys();
    private final byte[] scratch = new byte[RecordHeader.MAX_HEADER_BYTES];

    private List<Change> changes = new ArrayList<>();
    private List<LiveDelta> deltas = new ArrayList<>();
    private final List<Erasure.Job> compactions = new ArrayList<>();
    private long maxChunkBytes = CHUNK_BYTES;
    private long maxResponseBytes;
    private Runnable onStaged = () -> {};

    // State of the open batch.
    private final ChangedRanges changedRanges = new ChangedRanges();
    private long chunkBytes;
    private long eventBytes;
    private long earlierResponseBytes;
    private int records;
    private long stagedRevision;
    private boolean streamsChanges;
    private boolean skipsRevisions;

    private long lastRevision;
    private long compactMark;
    private RevisionGaps gaps = RevisionGaps.NONE;
    private long liveKeys;
    // State of the current command.
    private long sub = NO_CHANGE;
    private int done;
    private long responseBytes;

    WriteTxn(StoreState store, OperationCounts operations, Compactor compactor, ResponseHeap responses) {
        this.responses = responses;
        this.operations = operations;
        this.compactor = compactor;
        this.store = store;
        this.batch = store.engine().newBatch();
        this.otherRows = new TrackedBatch(batch);
        this.tombstones = new TombstoneChunk(store, otherRows);
        this.maxResponseBytes = store.config().maxReadBytes();
        reset();
    }

    /** Starts a command and returns the revision before it: its changes, if any, get the next one. */
    public long begin() {
        sub = NO_CHANGE;
        done = 0;
        earlierResponseBytes += responseBytes;
        responseBytes = 0;
        return lastRevision;
    }

    /** The revision before the command, or its own once it has changed something. */
    @Override
    public long revision() {
        return sub == NO_CHANGE ? lastRevision : lastRevision + 1;
    }

    @Override
    public @Nullable Head head(Key key) {
        return Head.ofNullable(live(key));
    }

    private @Nullable KeyVersion live(Key key) {
        KeyVersion newest = newest(key);
        return newest == null || newest.isTombstone() ? null : newest;
    }

    /** Writes a new version of the key and returns it. */
    public Head put(Key key, ByteString value, long lease) {
        done++;
        operations.puts.increment();
        operations.putBytes.add((long) key.length() + value.size());
        KeyVersion before = newest(key);
        long main = lastRevision + 1;
        if (before == null || before.isTombstone()) {
            return new Head(
                    add(key, KeyValues.encode(key, main, main, 1, value, lease), RecordHeader.Kind.CREATION, before));
        }
        byte[] keyValue = KeyValues.encode(key, before.createRevision(), main, before.version() + 1, value, lease);
        return new Head(add(key, keyValue, RecordHeader.Kind.UPDATE, before));
    }

    /**
     * Deletes the range's live keys in order, reports each, and returns their number. Reported
     * versions may be metadata only, because the range's values need not fit the heap.
     */
    public long deleteRange(KeyRange range, @Nullable Consumer<Head> deleted) {
        done++;
        operations.deletes.increment();
        if (range.isSingleKey()) {
            KeyVersion version = live(range.start());
            if (version == null) {
                return 0;
            }
            delete(version, false, deleted);
            return 1;
        }
        RangeDeletion deletion = new RangeDeletion(range, deleted);
        while (deletion.deleteSome()) {}
        stageTombstones();
        return deletion.count;
    }

    /** Works in short calls. One long loop would start in the interpreter, and then cost a compilation that ends too late. */
    private final class RangeDeletion {
        private static final int KEYS_PER_CALL = 16;

        private final PendingView now = now();
        private final VersionSource.Versions versions;
        private final @Nullable Consumer<Head> deleted;
        private long keptBytes;
        private long count;

        RangeDeletion(KeyRange range, @Nullable Consumer<Head> deleted) {
            this.versions = now.versionsToChange(range);
            this.deleted = deleted;
        }

        /** Returns false at the end of the range. */
        boolean deleteSome() {
            for (int i = 0; i < KEYS_PER_CALL; i++) {
                KeyVersion version = versions.next();
                if (version == null) {
                    return false;
                }
                // The first values stay, so that a small deletion with prev_kv does not read them again.
                keptBytes += version.keyValueLength();
                boolean large = stagedRevision != 0 && count > maxChunkBytes / CHUNK_BYTES_PER_DELETED_KEY;
                delete(keptBytes <= ValueLoader.BATCH_BYTES ? version : now.slim(version), large, deleted);
                count++;
            }
            return true;
        }
    }

    /** Like {@link #deleteRange} for each of the keys, which must be strictly ascending. */
    public void deleteKeys(Iterator<Key> keys, Consumer<Head> deleted) {
        Deque<Key> ahead = new ArrayDeque<>();
        long aheadBytes = 0;
        while (aheadBytes <= maxChunkBytes && keys.hasNext()) {
            ahead.add(keys.next());
            aheadBytes += CHANGE_BYTES + 11L * ahead.getLast().length();
        }
        // These keys will not fit one chunk, so the faster path for staged batches can begin at once.
        boolean large = keys.hasNext();
        while (!ahead.isEmpty() || keys.hasNext()) {
            List<Key> page = new ArrayList<>();
            long bytes = 0;
            while (page.size() < LOOKUP_KEYS && bytes < LOOKUP_KEY_BYTES && (!ahead.isEmpty() || keys.hasNext())) {
                Key key = ahead.isEmpty() ? keys.next() : ahead.remove();
                page.add(key);
                bytes += key.length();
            }
            done += page.size();
            operations.deletes.add(page.size());
            for (KeyVersion version : newestOf(page)) {
                if (!version.isTombstone()) {
                    delete(version, large, deleted);
                }
            }
        }
        stageTombstones();
    }

    /**
     * Writes another store's change at its original position, which may skip revisions and sub revisions.
     *
     * @throws IllegalArgumentException if the position is not {@linkplain #isAhead ahead}, or a deleted key is not live
     */
    public void copy(Revision at, boolean tombstone, KeyValue change) {
        Key key = Key.of(change.getKey());
        KeyVersion before = newest(key);
        boolean live = before != null && !before.isTombstone();
        if (!isAhead(at) || (tombstone && !live)) {
            throw new IllegalArgumentException("cannot copy the change at " + at + " after revision " + revision());
        }
        if (at.main() > revision()) {
            // Staged here, while revision() still names the newest record.
            stageIfFull();
            skipsRevisions |= at.main() > revision() + 1;
            lastRevision = at.main() - 1;
        }
        sub = at.sub();
        if (tombstone) {
            operations.deletes.increment();
            add(key, KeyValues.encodeTombstone(key), RecordHeader.Kind.TOMBSTONE, before);
            return;
        }
        operations.puts.increment();
        operations.putBytes.add((long) key.length() + change.getValue().size());
        byte[] keyValue = KeyValues.encode(
                key, change.getCreateRevision(), at.main(), change.getVersion(), change.getValue(), change.getLease());
        add(key, keyValue, live ? RecordHeader.Kind.UPDATE : RecordHeader.Kind.CREATION, before);
    }

    /** Whether the position follows all changes so far, and is not in a finished revision. */
    public boolean isAhead(Revision at) {
        return at.main() > lastRevision && at.sub() >= (at.main() == lastRevision + 1 ? sub : 0);
    }

    /** Finishes the command, and compacts to a revision. If that is in the future, it becomes the current revision. */
    public void compactGap(long revision) {
        end();
        skipsRevisions = true;
        lastRevision = Math.max(lastRevision, revision);
        if (revision > compactMark) {
            scheduleCompaction(revision, false);
        }
    }

    /** Finishes the command, and advances the revision to at least the end of the gap. The history before it stays readable. */
    public void skip(RevisionGaps.Gap gap) {
        end();
        skipsRevisions = true;
        lastRevision = Math.max(lastRevision, gap.next());
        gaps = gaps.with(gap);
        gaps.write(otherRows);
    }

    /** The gaps as this batch sees them. */
    public RevisionGaps gaps() {
        return gaps;
    }

    /** Whether the open batch leaves a gap in history, so that its changes are not a complete stream of events. */
    public boolean skipsRevisions() {
        return skipsRevisions;
    }

    /** Replaces each version in the list by the same version with its value. Faster than loading them one by one. */
    public void loadValues(List<Head> heads) {
        List<KeyVersion> versions = new ArrayList<>(heads.size());
        heads.forEach(head -> versions.add(head.stored));
        now().fill(versions);
        for (int i = 0; i < versions.size(); i++) {
            heads.set(i, new Head(versions.get(i)));
        }
    }

    /**
     * Charges a version to the command's response.
     * @throws ResponseTooLargeException if the response would exceed the read memory limit
     */
    public void hold(Head head) {
        long bytes = responseBytes + RangeReader.ENTRY_BYTES + head.stored.keyValueLength();
        if (bytes > maxResponseBytes) {
            responseHolds(0); // the caller drops the response
            throw new ResponseTooLargeException(bytes, maxResponseBytes);
        }
        responseHolds(bytes);
    }

    private void responseHolds(long bytes) {
        responseBytes = bytes;
        responses.writerHolds(earlierResponseBytes + bytes);
    }

    /**
     * Evaluates a query and charges it to the command's response.
     * @throws ResponseTooLargeException if the response would exceed the read memory limit
     */
    @Override
    public RangeResult range(RangeQuery query) {
        done++;
        operations.ranges.increment();
        long now = revision();
        long revision = query.revision() <= 0 ? now : query.revision();
        if (revision > now) {
            throw new EtcdException(EtcdError.FUTURE_REVISION);
        }
        if (revision < compactMark || gaps.contains(revision)) {
            throw new EtcdException(EtcdError.COMPACTED);
        }
        VersionSource source = new PendingView(ReadTxn.begin(store), pending, revision, stagedRevision);
        RangeReader reader = new RangeReader(query, source, responseBytes, maxResponseBytes);
        long heldBytes = responseBytes;
        try {
            RangeResult result = reader.reportingTo(this::responseHolds).read(now);
            heldBytes = reader.bytes();
            return result;
        } finally {
            responseHolds(heldBytes);
        }
    }

    @Override
    public boolean forEachMetadata(KeyRange range, Predicate<Head> more) {
        if (range.isSingleKey()) {
            Head head = head(range.start());
            return head == null || more.test(head);
        }
        return now().versions(range, false).allMatch(version -> more.test(new Head(version)));
    }

    @Override
    public boolean forEachHead(KeyRange range, Predicate<Head> more) {
        PendingView now = now();
        return now.withValues(now.versions(range, false)).allMatch(version -> more.test(new Head(version)));
    }

    /**
     * Finishes the command. Returns true if it made a change and so consumed a revision.
     */
    public boolean end() {
        if (done > 1) {
            operations.txns.increment();
        }
        done = 0;
        if (sub == NO_CHANGE) {
            return false;
        }
        lastRevision++;
        sub = NO_CHANGE;
        return true;
    }

    /** The open batch, for whatever else must be written together with the changes. */
    public EngineBatch batch() {
        return otherRows;
    }

    /** Call it before adding a row about an unchanged key to {@link #batch}, so that any number of them fit the heap. */
    public void reserveRow(Key key) {
        stageIfFull();
        chunkBytes += CHANGE_BYTES + 8L * key.length();
    }

    /** Whether the batch should be committed before further commands are applied. */
    public boolean isLarge() {
        return streamsChanges
                || batch.bytes() > LARGE_BATCH_BYTES
                || eventBytes > MAX_EVENT_BYTES / 2
                || chunkBytes > maxChunkBytes / 2;
    }

    /** Sets the listener that runs when the rows added to {@link #batch} so far have been staged in the engine. */
    public void onStaged(Runnable listener) {
        onStaged = listener;
    }

    /** Sets the memory for the response of each following command, up to {@link MvccConfig#maxReadBytes}. */
    public void limitResponses(long maxBytes) {
        maxResponseBytes = Math.min(maxBytes, store.config().maxReadBytes());
    }

    void limitChunks(long maxBytes) {
        maxChunkBytes = maxBytes;
    }

    /**
     * Advances the compact revision, immediately for this batch and on commit for readers. Records
     * are erased later.
     * @throws EtcdException COMPACTED at or below the compact revision, FUTURE_REVISION above the
     * current revision
     */
    public void compact(long revision) {
        if (revision <= compactMark) {
            throw new EtcdException(EtcdError.COMPACTED);
        }
        if (revision > revision()) {
            throw new EtcdException(EtcdError.FUTURE_REVISION);
        }
        long toHash = liveKeys + gaps.distance(Math.max(0, compactMark), revision);
        scheduleCompaction(
                revision, compactor.hashesAll() || toHash <= store.config().hashedRecords());
    }

    private void scheduleCompaction(long revision, boolean hashed) {
        compactions.add(new Erasure.Job(compactMark, revision, hashed));
        compactMark = revision;
        Meta.SCHEDULED_COMPACTION.put(otherRows, revision);
    }

    /**
     * The compact revision as this batch sees it, -1 if there never was a compaction.
     */
    public long compactedRevision() {
        return compactMark;
    }

    /**
     * Writes the batch, publishes its revision and compact revision, and returns its changes in order. Those of a large
     * batch are {@link StoredChanges}.
     */
    public List<Change> commit() {
        List<Change> published = publish();
        startCompactions();
        return published;
    }

    /** Like {@link #commit}, but the batch's compactions erase none of its changes before {@link #startCompactions}. */
    public List<Change> publish() {
        assert sub == NO_CHANGE : "commit inside a command";
        List<Change> published = changes;
        if (streamsChanges) {
            changedRanges.addAll(changes);
            published = new StoredChanges(
                    store.history(), store.currentRevision() + 1, lastRevision, records, changedRanges.toList());
        }
        putNewestVersions();
        store.publishGaps(gaps);
        store.write(batch, pending, deltas, records, lastRevision, compactMark);
        clear();
        return published;
    }

    /** Starts erasing for the compactions of the batch that was just published. */
    public void startCompactions() {
        compactions.forEach(compactor::schedule);
        compactions.clear();
    }

    private void stageIfFull() {
        if (chunkBytes > (stagedRevision == 0 ? maxChunkBytes : Math.min(maxChunkBytes, LATER_CHUNK_BYTES))) {
            stage();
        }
    }

    private void stage() {
        putNewestVersions();
        store.stage(otherRows, pending, deltas);
        changedRanges.addAll(changes);
        chunkStaged();
    }

    private void stageTombstones() {
        if (tombstones.heapBytes() > 0) {
            tombstones.stage(changedRanges);
            chunkStaged();
        }
    }

    private void chunkStaged() {
        stagedRevision = revision();
        streamsChanges = true;
        clearChunk();
        onStaged.run();
    }

    private void putNewestVersions() {
        assert tombstones.heapBytes() == 0 : "tombstones must be staged on their own";
        for (PendingKeys.Entry entry : pending.all()) {
            store.keys().put(batch, entry.version());
        }
    }

    /**
     * Discards the open batch and returns to the published state.
     */
    void reset() {
        compactions.clear();
        clear();
        lastRevision = store.currentRevision();
        compactMark = store.compactedRevision();
        gaps = store.gaps();
        liveKeys = store.counts().total();
        sub = NO_CHANGE;
    }

    private void clear() {
        clearChunk();
        changedRanges.clear();
        eventBytes = 0;
        earlierResponseBytes = 0;
        responseHolds(0);
        records = 0;
        stagedRevision = 0;
        streamsChanges = false;
        skipsRevisions = false;
    }

    private void clearChunk() {
        otherRows.clear();
        tombstones.clear();
        pending.clear();
        changes = new ArrayList<>();
        deltas = new ArrayList<>();
        chunkBytes = 0;
    }

    private PendingView now() {
        return new PendingView(ReadTxn.begin(store), pending, revision(), stagedRevision);
    }

    /**
     * The newest version as the batch sees it, possibly a tombstone.
     */
    private @Nullable KeyVersion newest(Key key) {
        PendingKeys.Entry changed = pending.newest(key);
        return changed != null ? changed.version() : store.keys().newestForWriter(key);
    }

    /** The newest versions of those ascending keys that have one. Stored versions are metadata only. */
    private List<KeyVersion> newestOf(List<Key> keys) {
        List<KeyVersion> found = new ArrayList<>(keys.size());
        try (AscendingReader rows = keys.size() < AscendingReader.MIN_KEYS
                ? null
                : new AscendingReader(
                        store.engine(),
                        Bucket.KV,
                        keys.getFirst().bytes(),
                        keys.getLast().bytes())) {
            for (Key key : keys) {
                PendingKeys.Entry changed = pending.isEmpty() ? null : pending.newest(key);
                if (changed != null) {
                    found.add(changed.version());
                    continue;
                }
                byte[] stored = rows == null ? null : rows.tryGet(key.bytes());
                KeyVersion version = stored == null
                        ? store.keys().newestForWriter(key)
                        : CurrentRecord.decodeNumbers(key, stored, 0, stored.length, store.history());
                if (version != null) {
                    found.add(version.slim(store.history()));
                }
            }
        }
        return found;
    }

    /** @param large once true, it must stay true until the operation ends with {@link #stageTombstones} */
    private void delete(KeyVersion version, boolean large, @Nullable Consumer<Head> deleted) {
        if (deleted != null) {
            deleted.accept(new Head(version));
        }
        if (!large) {
            add(version.key(), KeyValues.encodeTombstone(version.key()), RecordHeader.Kind.TOMBSTONE, version);
            return;
        }
        if (!pending.isEmpty()) {
            stage();
        }
        tombstones.add(version, lastRevision + 1, sub++);
        records++;
        liveKeys--;
        if (tombstones.heapBytes() > Math.min(maxChunkBytes, LATER_CHUNK_BYTES)) {
            stageTombstones();
        }
    }

    private KeyVersion add(Key key, byte[] keyValue, RecordHeader.Kind kind, @Nullable KeyVersion before) {
        // Checked before the change, so that a single large value takes the normal path.
        stageIfFull();
        streamsChanges |= eventBytes > MAX_EVENT_BYTES;
        // A tombstone below the published compact revision may be erased. The revision pending in this batch
        // does not count: readers follow the link until the batch is published.
        RecordHeader superseded =
                before == null || (before.isTombstone() && before.modRevision() < store.compactedRevision())
                        ? null
                        : before.record();
        if (before != null && superseded == null) {
            store.pins().discardBelow(before.modRevision());
        }
        RecordHeader record = new RecordHeader(
                lastRevision + 1,
                sub++,
                kind,
                superseded == null ? 0 : superseded.main(),
                superseded == null ? 0 : superseded.sub(),
                superseded == null ? 0 : superseded.keyValueBytes(),
                keyValue.length);
        KeyVersion version = KeyVersion.parse(key, record, keyValue, 0);
        int headerBytes = record.encodeHeader(scratch);
        batch.put(Bucket.REV, History.key(record.main(), record.sub()), scratch, headerBytes, keyValue);
        pending.add(version, before);
        records++;
        chunkBytes += CHANGE_BYTES + 3L * keyValue.length + 8L * key.length();
        eventBytes += (long) keyValue.length + record.supersededBytes();
        store.size().addPending(record.cost());
        changes.add(new Change(record.revision(), record.tombstone(), key, keyValue, record.superseded()));
        if (record.liveDelta() != 0) {
            deltas.add(new LiveDelta(key, record.main(), record.liveDelta()));
            liveKeys += record.liveDelta();
        }
        return version;
    }
}
