package io.metastore.storage.mvcc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.cache.InlineValues;
import io.metastore.storage.mvcc.internal.cache.RecordCache;
import io.metastore.storage.mvcc.internal.count.KeyCounts;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.record.SizeAccount;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Imports changes with preassigned revisions into an empty engine. They are visible only to a store
 * opened after {@link #finish}. Not thread-safe.
 */
public final class HistoryImport {
    private static final int BATCH_BYTES = 1 << 20;
    private static final long CACHE_BYTES =
            Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 8);
    private static final int KEYS_PER_BLOCK = 128;

    private final KvEngine engine;
    private final EngineBatch batch;
    private final LeaseListener leases;
    private final CurrentKeys keys;
    private final byte[] scratch = new byte[RecordHeader.MAX_HEADER_BYTES];
    private final Map<Key, KeyVersion> pending = new LinkedHashMap<>();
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

    public HistoryImport(KvEngine engine, LeaseListener leases) {
        this.engine = engine;
        this.batch = engine.newBatch();
        this.leases = leases;
        History history = new History(engine);
        this.keys = new CurrentKeys(
                engine,
                new RecordCache(CACHE_BYTES, 0, null, history),
                history,
                new InlineValues(MvccConfig.DEFAULT, () -> bytesInUse));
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
        KeyVersion before = pending.get(key);
        if (before == null) {
            before = keys.newestForWriter(key);
        }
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
        batch.put(Bucket.REV, History.key(main, sub), scratch, record.encodeHeader(scratch), keyValue);
        pending.put(key, version);
        bytesInUse += record.cost();
        long leaseBefore = before == null || before.isTombstone() ? 0 : before.lease();
        if (leaseBefore != parsed.getLease()) {
            leases.moved(batch, key, leaseBefore, parsed.getLease());
        }
        if (batch.bytes() >= BATCH_BYTES) {
            write();
        }
    }

    /**
     * Writes the remaining records, the compaction marks and the store's metadata.
     */
    public void finish(CompactionMarks marks) {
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
        try (CurrentKeys.Scan scan = keys.scan(KeyRange.ALL, false)) {
            while (scan.next()) {
                if (scan.record().tombstone()) {
                    continue;
                }
                if (inBlock == KEYS_PER_BLOCK) {
                    KeyCounts.putCount(batch, blockStart, inBlock, revision);
                    if (batch.bytes() >= BATCH_BYTES) {
                        write();
                    }
                    blockStart = scan.key();
                    inBlock = 0;
                }
                inBlock++;
            }
        }
        KeyCounts.putCount(batch, blockStart, inBlock, revision);
        Meta.COUNTED.put(batch, revision);
    }

    private void write() {
        pending.values().forEach(version -> keys.put(batch, version));
        engine.write(batch);
        batch.clear();
        pending.values().forEach(keys::written);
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
