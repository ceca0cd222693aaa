package io.metastore.storage.mvcc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.BulkLoad;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.internal.cache.InlineValues;
import io.metastore.storage.mvcc.internal.count.KeyCounts;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.record.SizeAccount;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Imports changes with preassigned revisions into an empty engine. They are visible only to a store opened after {@link #finish}.
 * History arrives in order, and is loaded in bulk. Not thread-safe.
 */
public final class HistoryImport implements AutoCloseable {
    /** Small enough that the garbage collector rarely finds the rows of a batch alive. */
    private static final int BATCH_BYTES = 128 << 10;
    /** Gives a record of 100 bytes 25 bits of the filter. */
    private static final int INPUT_BYTES_PER_FILTER_BIT = 4;

    private static final long MAX_FILTER_BITS =
            Math.min(1 << 30, Runtime.getRuntime().maxMemory());
    private static final int KEYS_PER_BLOCK = 128;

    private final KvEngine engine;
    private final EngineBatch batch;
    private final LeaseListener leases;
    private final BulkLoad records;
    private final History history;
    private final InlineValues inline;

    private final byte[] scratch = new byte[CurrentRecord.MAX_NUMBERS_BYTES];

    /** The rows of {@code kv} in the batch. */
    private final Map<Key, byte[]> pending = new HashMap<>();
    /** Has the bit of each key that was added, which spares most new keys a lookup. */
    private final BitSet filter;

    private final int filterBits;

    private long lastMain;
    private long lastSub = -1;
    private long bytesInUse;

    /**
     * Notified when a key's lease changes; 0 means no lease. The listener writes to the same batch.
     */
    public interface LeaseListener {
        void moved(EngineBatch batch, Key key, long fromLease, long toLease);

        /**
         * Called after the batch is written.
         */
        void written();
    }

    /** @param inputBytes about the size of all changes */
    public HistoryImport(KvEngine engine, LeaseListener leases, long inputBytes) {
        this.engine = engine;
        this.batch = engine.newBatch();
        this.leases = leases;
        this.history = new History(engine);
        this.inline = new InlineValues(MvccConfig.DEFAULT, () -> bytesInUse);
        this.filterBits = (int) Math.min(MAX_FILTER_BITS, inputBytes / INPUT_BYTES_PER_FILTER_BIT + 1);
        this.filter = new BitSet(filterBits);
        this.records = engine.load(Bucket.REV);
    }

    /**
     * Adds the next change.
     * @param keyValue the marshaled {@code mvccpb.KeyValue}; only the key for a tombstone
     * @throws IllegalArgumentException if it is malformed or out of order
     */
    public void add(long main, long sub, boolean tombstone, byte[] keyValue) {
        if (main < lastMain || (main == lastMain && sub <= lastSub) || main < 1 || sub < 0) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "revision %d.%d after %d.%d", main, sub, lastMain, lastSub));
        }
        lastMain = main;
        lastSub = sub;
        KeyValue parsed = parse(main, tombstone, keyValue);
        Key key = Key.of(parsed.getKey().toByteArray());
        KeyVersion before = newestOf(key);
        RecordHeader superseded = before == null ? null : before.record();
        RecordHeader record = new RecordHeader(
                main,
                sub,
                kind(parsed, tombstone),
                superseded == null ? 0 : superseded.main(),
                superseded == null ? 0 : superseded.sub(),
                superseded == null ? 0 : superseded.keyValueBytes(),
                keyValue.length);
        KeyVersion version = KeyVersion.parse(key, record, keyValue, 0);
        int headerBytes = record.encodeHeader(scratch);
        byte[] stored = Arrays.copyOf(scratch, headerBytes + keyValue.length);
        System.arraycopy(keyValue, 0, stored, headerBytes, keyValue.length);
        records.put(History.key(main, sub), stored);
        putRow(
                key,
                tombstone || inline.allows(keyValue.length)
                        ? stored
                        : Arrays.copyOf(scratch, CurrentRecord.encodeNumbers(version, scratch)));
        bytesInUse += record.cost();
        long leaseBefore = before == null || before.isTombstone() ? 0 : before.lease();
        if (leaseBefore != parsed.getLease()) {
            leases.moved(batch, key, leaseBefore, parsed.getLease());
        }
        writeIfFull();
    }

    private @Nullable KeyVersion newestOf(Key key) {
        if (!filter.get(bitOf(key))) {
            return null;
        }
        byte[] row = pending.get(key);
        if (row == null) {
            row = engine.get(Bucket.KV, key.bytes());
        }
        return row == null ? null : CurrentRecord.decodeNumbers(key, row, 0, row.length, history);
    }

    private void putRow(Key key, byte[] row) {
        batch.put(Bucket.KV, key.bytes(), row);
        pending.put(key, row);
        filter.set(bitOf(key));
    }

    private int bitOf(Key key) {
        return Math.floorMod(key.hashCode(), filterBits);
    }

    /**
     * Writes the remaining records, the compaction marks and the store's metadata.
     */
    public void finish(CompactionMarks marks) {
        records.finish();
        write();
        if (marks.scheduled() >= 0) {
            Meta.SCHEDULED_COMPACTION.put(batch, marks.scheduled());
        }
        if (marks.finished() >= 0) {
            Meta.FINISHED_COMPACTION.put(batch, marks.finished());
        }
        SizeAccount.write(batch, bytesInUse, bytesInUse);
        count(Math.max(1, Math.max(lastMain, Math.max(marks.scheduled(), marks.finished()))));
        write();
    }

    /** Main revision of the newest change, 0 if there is none. */
    public long newest() {
        return lastMain;
    }

    private void count(long revision) {
        Key blockStart = Key.of(new byte[0]);
        long inBlock = 0;
        try (Cursor rows = engine.bulkCursor(Bucket.KV, null, null)) {
            while (rows.next()) {
                var _ = rows.peekValue(scratch);
                if (RecordHeader.kindOf(scratch[0]) == RecordHeader.Kind.TOMBSTONE) {
                    continue;
                }
                if (inBlock == KEYS_PER_BLOCK) {
                    KeyCounts.putCount(batch, blockStart, inBlock, revision);
                    writeIfFull();
                    blockStart = Key.of(rows.key());
                    inBlock = 0;
                }
                inBlock++;
            }
        }
        KeyCounts.putCount(batch, blockStart, inBlock, revision);
        Meta.COUNTED.put(batch, revision);
    }

    @Override
    public void close() {
        records.close();
    }

    private void writeIfFull() {
        if (batch.bytes() >= BATCH_BYTES) {
            write();
        }
    }

    private void write() {
        engine.write(batch);
        batch.clear();
        pending.clear();
        leases.written();
    }

    private static RecordHeader.Kind kind(KeyValue parsed, boolean tombstone) {
        if (tombstone) {
            return RecordHeader.Kind.TOMBSTONE;
        }
        return parsed.getCreateRevision() == parsed.getModRevision()
                ? RecordHeader.Kind.CREATION
                : RecordHeader.Kind.UPDATE;
    }

    private static KeyValue parse(long main, boolean tombstone, byte[] keyValue) {
        KeyValue parsed;
        try {
            // Aliasing saves a copy of the value, which is not used.
            CodedInputStream in = UnsafeByteOperations.unsafeWrap(keyValue).newCodedInput();
            in.enableAliasing(true);
            parsed = KeyValue.parser().parseFrom(in);
            in.checkLastTagWas(0);
        } catch (InvalidProtocolBufferException corrupt) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "the record at revision %d is malformed", main), corrupt);
        }
        boolean isPlausible = tombstone
                ? parsed.getVersion() == 0
                : parsed.getModRevision() == main && parsed.getVersion() > 0 && parsed.getCreateRevision() > 0;
        if (parsed.getKey().isEmpty() || !isPlausible) {
            throw new IllegalArgumentException(String.format(
                    Locale.ROOT,
                    "the record at revision %d claims revision %d, version %d",
                    main,
                    parsed.getModRevision(),
                    parsed.getVersion()));
        }
        return parsed;
    }
}
