package io.metastore.storage.mvcc;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.mvcc.internal.cache.ValueLoader;
import io.metastore.storage.mvcc.internal.compaction.Erasure;
import io.metastore.storage.mvcc.internal.count.LiveDelta;
import io.metastore.storage.mvcc.internal.index.PendingKeys;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyValues;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.txn.HeadSource;
import io.metastore.storage.mvcc.internal.txn.PendingView;
import io.metastore.storage.mvcc.internal.txn.RangeReader;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The one open batch of changes: many commands, each seeing those before it. Confined to the apply
 * thread.
 * <p>A batch is {@code (begin … end)* commit}. Between {@code begin} and {@code end} one command
 * makes its changes, which share a main revision; nothing is visible to others before {@code
 * commit} has written them atomically.
 */
public final class WriteTxn implements ReadView {
    private static final int NO_CHANGE = 0;

    private final StoreState store;
    private final OperationCounts operations;
    private final Compactor compactor;
    private final EngineBatch batch;
    private final PendingKeys pending = new PendingKeys();
    private final byte[] scratch = new byte[RecordHeader.MAX_HEADER_BYTES];

    private List<Change> changes = new ArrayList<>();
    private List<LiveDelta> deltas = new ArrayList<>();
    private final List<Erasure.Job> compactions = new ArrayList<>();
    private long lastRevision;
    private long compactMark;
    private long liveKeys;
    // State of the current command.
    private long sub = NO_CHANGE;
    private int done;
    private long answerBytes;

    WriteTxn(StoreState store, OperationCounts operations, Compactor compactor) {
        this.operations = operations;
        this.compactor = compactor;
        this.store = store;
        this.batch = store.engine().newBatch();
        reset();
    }

    /** Starts a command and returns the revision before it: its changes, if any, get the next one. */
    public long begin() {
        sub = NO_CHANGE;
        done = 0;
        answerBytes = 0;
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
            KeyVersion head = live(range.start());
            if (head == null) {
                return 0;
            }
            delete(head, deleted);
            return 1;
        }
        long count = 0;
        PendingView now = now();
        HeadSource.Heads heads = now.headsToChange(range);
        long keptBytes = 0;
        for (KeyVersion head = heads.next(); head != null; head = heads.next()) {
            // The first values stay, so that a small deletion with prev_kv does not read them again.
            keptBytes += head.keyValueLength();
            delete(keptBytes <= ValueLoader.BATCH_BYTES ? head : now.slim(head), deleted);
            count++;
        }
        return count;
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
        answerBytes += RangeReader.ENTRY_BYTES + head.stored.keyValueLength();
        long maxBytes = store.config().maxReadBytes();
        if (answerBytes > maxBytes) {
            throw new ResponseTooLargeException(answerBytes, maxBytes);
        }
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
        if (revision < compactMark) {
            throw new EtcdException(EtcdError.COMPACTED);
        }
        HeadSource source = new PendingView(ReadTxn.begin(store), pending, revision);
        long maxBytes = store.config().maxReadBytes();
        RangeReader reader = new RangeReader(query, source, answerBytes, maxBytes);
        RangeResult result = reader.read(now);
        answerBytes = reader.bytes();
        return result;
    }

    @Override
    public boolean forEachMetadata(KeyRange range, Predicate<Head> more) {
        if (range.isSingleKey()) {
            Head head = head(range.start());
            return head == null || more.test(head);
        }
        return now().heads(range, false).allMatch(version -> more.test(new Head(version)));
    }

    @Override
    public boolean forEachHead(KeyRange range, Predicate<Head> more) {
        PendingView now = now();
        return now.withValues(now.heads(range, false)).allMatch(version -> more.test(new Head(version)));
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
        return batch;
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
        long records = liveKeys + revision - Math.max(0, compactMark);
        compactions.add(
                new Erasure.Job(compactMark, revision, records <= store.config().hashedRecords()));
        compactMark = revision;
        Meta.SCHEDULED_COMPACTION.put(batch, revision);
    }

    /**
     * The compact revision as this batch sees it, -1 if there never was a compaction.
     */
    public long compactedRevision() {
        return compactMark;
    }

    /**
     * Writes the batch, publishes its revision and compact revision, and returns its changes in
     * order.
     */
    public List<Change> commit() {
        assert sub == NO_CHANGE : "commit inside a command";
        for (PendingKeys.Version version : pending.all()) {
            store.keys().put(batch, version.head());
        }
        store.write(batch, pending, deltas, changes.size(), lastRevision, compactMark);
        compactions.forEach(compactor::schedule);
        List<Change> published = changes;
        changes = new ArrayList<>();
        clear();
        return published;
    }

    /**
     * Discards the open batch and returns to the published state.
     */
    void reset() {
        changes = new ArrayList<>();
        clear();
        lastRevision = store.currentRevision();
        compactMark = store.compactedRevision();
        liveKeys = store.counts().total();
        sub = NO_CHANGE;
    }

    private void clear() {
        batch.clear();
        pending.clear();
        deltas = new ArrayList<>();
        compactions.clear();
    }

    private PendingView now() {
        return new PendingView(ReadTxn.begin(store), pending, revision());
    }

    /**
     * The newest version as the batch sees it, possibly a tombstone.
     */
    private @Nullable KeyVersion newest(Key key) {
        PendingKeys.Version changed = pending.newest(key);
        return changed != null ? changed.head() : store.keys().newestForWriter(key);
    }

    private void delete(KeyVersion head, @Nullable Consumer<Head> deleted) {
        if (deleted != null) {
            deleted.accept(new Head(head));
        }
        add(head.key(), KeyValues.encodeTombstone(head.key()), RecordHeader.Kind.TOMBSTONE, head);
    }

    private KeyVersion add(Key key, byte[] keyValue, RecordHeader.Kind kind, @Nullable KeyVersion before) {
        // A tombstone below the published compact revision may be erased. The revision pending in this batch
        // does not count: readers follow the link until the batch is published.
        RecordHeader superseded =
                before == null || (before.isTombstone() && before.modRevision() < store.compactedRevision())
                        ? null
                        : before.record();
        RecordHeader record = new RecordHeader(
                lastRevision + 1,
                sub++,
                kind,
                superseded == null ? 0 : superseded.main(),
                superseded == null ? 0 : superseded.sub(),
                superseded == null ? 0 : superseded.keyValueBytes(),
                keyValue.length);
        KeyVersion head = KeyVersion.parse(key, record, keyValue, 0);
        int headerBytes = record.encodeHeader(scratch);
        batch.put(Bucket.REV, History.key(record.main(), record.sub()), scratch, headerBytes, keyValue);
        pending.add(head, before);
        store.size().addPending(record.cost());
        changes.add(new Change(record.revision(), record.tombstone(), key, keyValue, record.superseded()));
        if (record.liveDelta() != 0) {
            deltas.add(new LiveDelta(key, record.main(), record.liveDelta()));
            liveKeys += record.liveDelta();
        }
        return head;
    }
}
