package io.metastore.storage.mvcc.internal.compaction;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.RevisionBump;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.txn.CommittedRows;
import io.metastore.storage.mvcc.internal.txn.PublishedView;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The hash that etcd members compare: CRC-32C over {@code "key"} and each record up to a revision.
 * At or below the compact revision it includes only the records that a compaction to that revision
 * keeps.
 * <p>Hashing is slow and a snapshot restore waits for all readers, so it stops early if a restore
 * is pending. The result must then be discarded.
 */
public final class KvHasher {
    private static final byte[] SEED = "key".getBytes(StandardCharsets.US_ASCII);
    private static final int MIN_SET_BYTES = 64 << 10;

    private final ReadTxn txn;
    private final long compacted;
    private final long revision;

    private final CRC32C crc = new CRC32C();
    /** The {@link RevisionBump}, until its record is hashed. */
    private long pendingBump;

    public KvHasher(ReadTxn txn, long compacted, long revision) {
        this.txn = txn;

        this.compacted = compacted;
        this.revision = revision;
    }

    /** The HashKV of the revision under the compact revision. */
    int hashLive() {
        return hash(liveKeys() > keysPutAgain());
    }

    /** Computes the hash that a compaction caches before it erases. It uses the previous compact revision. */
    public int hashCompaction() {
        return hash(hasTombstoneAtRevision() || liveKeys() > 0);
    }

    /** Hashes all replicated buckets. The result does not depend on the progress of compaction. */
    public int hashState(CommittedRows rows) {
        hash(true);
        try (EngineSnapshot snapshot = rows.snapshot()) {
            return hashOtherBuckets(snapshot);
        }
    }

    private int hashOtherBuckets(EngineReader engine) {
        for (Bucket bucket : new Bucket[] {Bucket.LEASE, Bucket.LEASE_KEY, Bucket.AUTH, Bucket.MEMBER, Bucket.ALARM}) {
            crc.update(bucket.name().getBytes(StandardCharsets.US_ASCII));
            try (Cursor cursor = engine.cursor(bucket, null, null)) {
                while (cursor.next()) {
                    crc.update(cursor.key());
                    crc.update(cursor.value());
                }
            }
        }
        return (int) crc.getValue();
    }

    /**
     * @param keepsAny false if etcd's keep set would be empty, in which case etcd hashes all stored records. This
     *     method then hashes the records that the last compaction leaves, even if it is still erasing, so that members
     *     with equal content report equal hashes
     */
    private int hash(boolean keepsAny) {
        crc.update(SEED);
        pendingBump = txn.history().bumpRevision();
        long keptAt = keepsAny || pendingBump != RevisionBump.NONE ? revision : compacted;
        // The superseded records may not fit the heap. They are then found for one window of revisions at a time.
        long from = 0;
        long width = compacted + 1;
        while (from <= compacted && !txn.isReplaced()) {
            long to = from + Math.min(compacted - from, width - 1);
            RevisionSet superseded = supersededIn(from, to, keptAt);
            if (superseded == null) {
                width = (to - from + 1) / 2;
            } else {
                hashRecords(from, Math.min(to, revision), superseded);
                from = to + 1;
                if (superseded.bytes() < maxSetBytes() / 2) {
                    width += Math.min(width, compacted - to);
                }
            }
        }
        hashRecords(from, revision, new RevisionSet());
        hashBumpUpTo(revision);
        return (int) crc.getValue();
    }

    private void hashBumpUpTo(long main) {
        if (pendingBump != RevisionBump.NONE && pendingBump <= main) {
            crc.update(RevisionBump.revisionKey(pendingBump));
            pendingBump = RevisionBump.NONE;
        }
    }

    private void hashRecords(long from, long to, RevisionSet superseded) {
        if (from > to) {
            return;
        }
        try (HistoryCursor cursor = txn.history().walk(from, 0, to)) {
            while (advance(cursor)) {
                byte[] stored = cursor.stored();
                RecordHeader record = RecordHeader.decode(stored, stored.length);
                hashBumpUpTo(record.main());
                boolean isErasable = record.main() <= compacted
                        && (record.tombstone() || superseded.contains(record.main(), record.sub()));
                if (!isErasable) {
                    update(cursor.revisionKey(), record, stored);
                }
            }
        }
    }

    /** The records of a window that changes up to {@code upTo} supersede; null if the window must be narrowed. */
    private @Nullable RevisionSet supersededIn(long from, long to, long upTo) {
        RevisionSet superseded = new RevisionSet();
        try (HistoryCursor cursor = txn.history().walk(from, 0, upTo)) {
            while (advance(cursor)) {
                RecordHeader record = cursor.record();
                if (record.supersedes() && record.supersededMain() >= from && record.supersededMain() <= to) {
                    superseded.add(record.supersededMain(), record.supersededSub());
                    if (from < to && superseded.bytes() > maxSetBytes()) {
                        return null;
                    }
                }
            }
        }
        return superseded;
    }

    private boolean advance(HistoryCursor cursor) {
        return cursor.next() && !txn.isReplaced();
    }

    private long maxSetBytes() {
        return Math.max(MIN_SET_BYTES, txn.config().cacheBytes());
    }

    private long liveKeys() {
        try {
            return new PublishedView(txn, revision).count(KeyRange.ALL);
        } catch (IllegalStateException aborted) {
            if (!txn.isReplaced()) {
                throw aborted;
            }
            return 0; // A snapshot restore has begun, so the caller discards the hash.
        }
    }

    /**
     * Counts the keys that the revision deleted and then recreated. They are live, but etcd omits them from its keep
     * set, because it stops at their tombstones ({@code keyIndex.doCompact}).
     */
    private int keysPutAgain() {
        // Collect the puts first: a request has few puts, but may delete millions of keys.
        Map<Key, Long> subOfPut = new HashMap<>();
        try (HistoryCursor cursor = txn.history().walk(revision, 0, revision)) {
            while (advance(cursor)) {
                if (!cursor.record().tombstone()) {
                    subOfPut.put(cursor.change().key(), cursor.sub());
                }
            }
        }
        Set<Key> again = new HashSet<>();
        try (HistoryCursor cursor = txn.history().walk(revision, 0, revision)) {
            while (advance(cursor)) {
                if (cursor.record().tombstone()) {
                    Key key = cursor.change().key();
                    if (subOfPut.getOrDefault(key, -1L) > cursor.sub()) {
                        again.add(key);
                    } else {
                        again.remove(key);
                    }
                }
            }
        }
        return again.size();
    }

    private boolean hasTombstoneAtRevision() {
        try (HistoryCursor cursor = txn.history().walk(revision, 0, revision)) {
            while (cursor.next()) {
                if (cursor.record().tombstone()) {
                    return true;
                }
            }
            return false;
        }
    }

    private void update(byte[] revisionKey, RecordHeader record, byte[] stored) {
        crc.update(revisionKey, 0, Long.BYTES);
        crc.update('_');
        crc.update(revisionKey, Long.BYTES, Long.BYTES);
        if (record.tombstone()) {
            crc.update('t');
        }
        crc.update(stored, stored.length - record.keyValueBytes(), record.keyValueBytes());
    }
}
