package io.metastore.storage.mvcc.internal.compaction;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.mvcc.CompactionMarks;
import io.metastore.storage.mvcc.HistoryWalk;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.RevisionBump;
import io.metastore.storage.mvcc.internal.record.KeyValues;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The hash that etcd members compare: CRC-32C over {@code "key"} and each record up to a revision. At or below the compact
 * revision it includes only the records that a compaction to the hashed revision keeps.
 *
 * <p>The records above the compact revision name the older ones that they supersede, so they are hashed first. Each
 * record is read once, unless it awaits erasing or the superseded revisions exceed the memory limit.
 *
 * <p>A large history is hashed in slices of revisions, which two threads can share.
 */
final class KvHasher {
    private static final byte[] SEED = "key".getBytes(StandardCharsets.US_ASCII);
    private static final int MIN_SET_BYTES = 64 << 10;
    /** Closing the engine waits for open cursors, and an open cursor pins files. */
    private static final int BYTES_PER_CURSOR = 16 << 20;

    private static final int BYTES_PER_SLICE = 2 << 20;
    private static final int MAX_SLICES = 128;

    private final EngineSnapshot snapshot;
    private final int slices;
    private final long compacted;
    private final long revision;
    private final long maxSetBytes;
    private final Runnable checkAbort;
    private final long bump;
    /** No record below this revision supersedes one that is still stored. */
    private final long firstSuperseding;

    /** The live keys at the revision, once all records are hashed. */
    private long liveKeys;

    /**
     * Prepares one hash.
     *
     * @param parallel whether a second thread may help
     * @param checkAbort runs before each record, on either thread, and throws to stop the hash
     */
    KvHasher(
            EngineSnapshot snapshot,
            long compacted,
            long revision,
            long maxSetBytes,
            boolean parallel,
            Runnable checkAbort) {
        this.snapshot = snapshot;
        this.slices =
                parallel ? (int) Math.min(MAX_SLICES, 1 + HistoryWalk.recordBytes(snapshot) / BYTES_PER_SLICE) : 1;
        this.compacted = compacted;
        this.revision = revision;
        this.maxSetBytes = Math.max(MIN_SET_BYTES, maxSetBytes);
        this.checkAbort = checkAbort;
        this.bump = RevisionBump.read(snapshot);
        this.firstSuperseding = Math.max(0, CompactionMarks.read(snapshot).finished());
    }

    /** The HashKV of the revision under the compact revision. */
    int hashLive() {
        int hash = hash(revision);
        return keepsAllOrBump() || liveKeys > keysPutAgain() ? hash : hashWithoutKeepSet();
    }

    /** The hash that a compaction caches before it erases. It uses the previous compact revision. */
    int hashCompaction() {
        int hash = hash(revision);
        return keepsAllOrBump() || liveKeys > 0 || hasTombstoneAtRevision() ? hash : hashWithoutKeepSet();
    }

    /** Hashes all replicated buckets. The result does not depend on the progress of compaction. */
    int hashState() {
        CrcPart others = new CrcPart();
        for (Bucket bucket : new Bucket[] {Bucket.LEASE, Bucket.LEASE_KEY, Bucket.AUTH, Bucket.MEMBER, Bucket.ALARM}) {
            others.update(bucket.name().getBytes(StandardCharsets.US_ASCII));
            try (Cursor cursor = snapshot.cursor(bucket, null, null)) {
                while (cursor.next()) {
                    checkAbort.run();
                    others.update(cursor.key());
                    others.update(cursor.value());
                }
            }
        }
        return others.after(hash(revision));
    }

    /** Whether the number of live keys is irrelevant: nothing is compacted, or etcd's keep set has the bump's record. */
    private boolean keepsAllOrBump() {
        return compacted < 0 || bump != RevisionBump.NONE;
    }

    /**
     * With an empty keep set, etcd hashes all stored records. This method hashes the records that the last compaction
     * leaves, even if it is still erasing, so that members with equal content report equal hashes.
     */
    private int hashWithoutKeepSet() {
        return hash(compacted);
    }

    /** @param keptAt omits the compacted records that changes up to this revision supersede */
    private int hash(long keptAt) {
        liveKeys = 0;
        Window window = new Window(0, compacted, keptAt);
        window.scan(Math.min(compacted, keptAt));
        List<Part> recent = hashRange(compacted + 1, revision, (part, walk, record) -> {
            window.note(record);
            part.add(walk, record);
            boolean replacesRecentPut = record.supersedes()
                    && record.kind() != RecordHeader.Kind.CREATION
                    && record.supersededMain() > compacted;
            part.liveDelta -= replacesRecentPut ? 1 : 0;
        });
        CrcPart seed = new CrcPart();
        seed.update(SEED);
        return join(hashCompacted(window, keptAt, seed.after(0)), recent);
    }

    /** The superseded records may not fit the heap. They are then found for one window of revisions at a time. */
    private int hashCompacted(Window whole, long keptAt, int before) {
        int hash = before;
        Window window = whole;
        while (true) {
            RevisionSet superseded = window.superseded;
            long from = window.from;
            long width = window.to - from + 1;
            if (superseded == null) {
                width /= 2;
            } else {
                List<Part> kept = hashRange(from, Math.min(window.to, revision), (part, walk, record) -> {
                    if (!record.tombstone() && !superseded.contains(record.main(), record.sub())) {
                        part.add(walk, record);
                    }
                });
                hash = join(hash, kept);
                if (window.to == compacted) {
                    return hash;
                }
                from = window.to + 1;
                if (superseded.bytes() < maxSetBytes / 2) {
                    width += Math.min(width, compacted - window.to);
                }
            }
            window = new Window(from, from + Math.min(compacted - from, width - 1), keptAt);
            window.scan(keptAt);
        }
    }

    /** Hashes the records from one main revision to another, both inclusive. Returns the slices in revision order. */
    private List<Part> hashRange(long from, long to, Selector selector) {
        if (from > to) {
            return List.of();
        }
        long width = (to - from) / slices + 1;
        return TwoThreads.map((int) ((to - from) / width) + 1, slice -> {
            long first = from + slice * width;
            long last = first + Math.min(width - 1, to - first);
            Part part = new Part(first, last);
            walk(first, last, (walk, record) -> selector.visit(part, walk, record));
            return part;
        });
    }

    private int join(int before, List<Part> parts) {
        int hash = before;
        for (Part part : parts) {
            hash = part.after(hash);
            liveKeys += part.liveDelta;
        }
        return hash;
    }

    /**
     * Counts the keys that the revision deleted and then recreated. They are live, but etcd omits them from its keep
     * set, because it stops at their tombstones ({@code keyIndex.doCompact}).
     */
    private int keysPutAgain() {
        // Collect the puts first: a request has few puts, but may delete millions of keys.
        Map<Key, Long> subOfPut = new HashMap<>();
        walk(revision, revision, (walk, record) -> {
            if (!record.tombstone()) {
                subOfPut.put(keyOf(walk), record.sub());
            }
        });
        Set<Key> again = new HashSet<>();
        walk(revision, revision, (walk, record) -> {
            if (record.tombstone()) {
                Key key = keyOf(walk);
                if (subOfPut.getOrDefault(key, -1L) > record.sub()) {
                    again.add(key);
                } else {
                    again.remove(key);
                }
            }
        });
        return again.size();
    }

    private static Key keyOf(HistoryWalk walk) {
        return KeyValues.key(walk.stored(), walk.keyValueStart());
    }

    private boolean hasTombstoneAtRevision() {
        boolean[] found = {false};
        walk(revision, revision, (walk, record) -> found[0] |= record.tombstone());
        return found[0];
    }

    /** Visits the records from one main revision to another, both inclusive. */
    private void walk(long from, long to, BiConsumer<HistoryWalk, RecordHeader> visitor) {
        if (from > to || to < 0) {
            return;
        }
        try (HistoryWalk walk = new HistoryWalk(snapshot, from, to)) {
            long bytes = 0;
            while (walk.next()) {
                checkAbort.run();
                visitor.accept(walk, walk.header());
                bytes += walk.keyValueLength();
                if (bytes >= BYTES_PER_CURSOR) {
                    bytes = 0;
                    walk.pause();
                }
            }
        }
    }

    /** The fault tests plant a bug in this method. */
    private static void update(CrcPart crc, byte[] stored, int start, int end) {
        crc.update(stored, start, end - start);
    }

    /** Adds a record to its slice if the hash includes it. */
    private interface Selector {
        void visit(Part part, HistoryWalk walk, RecordHeader record);
    }

    /** The hash of the included records of a range of revisions. */
    private final class Part {
        private final CrcPart crc = new CrcPart();
        private boolean bumpIsPending;
        private long liveDelta;

        Part(long from, long to) {
            bumpIsPending = bump != RevisionBump.NONE && from <= bump && bump <= to;
        }

        void add(HistoryWalk walk, RecordHeader record) {
            addBumpUpTo(record.main());
            crc.update(walk.revisionKey());
            update(crc, walk.stored(), walk.keyValueStart(), walk.keyValueStart() + walk.keyValueLength());
            liveDelta += record.tombstone() ? 0 : 1;
        }

        int after(int before) {
            addBumpUpTo(Long.MAX_VALUE);
            return crc.after(before);
        }

        private void addBumpUpTo(long main) {
            if (bumpIsPending && bump <= main) {
                crc.update(RevisionBump.revisionKey(bump));
                bumpIsPending = false;
            }
        }
    }

    /** The records of a range of revisions that changes up to {@code keptAt} supersede. */
    private final class Window {
        private final long from;
        private final long to;
        private final long keptAt;
        /** Null if the window must be narrowed. */
        private @Nullable RevisionSet superseded = new RevisionSet();

        Window(long from, long to, long keptAt) {
            this.from = from;
            this.to = to;
            this.keptAt = keptAt;
        }

        void scan(long upTo) {
            walk(Math.max(from, firstSuperseding), upTo, (walk, record) -> note(record));
        }

        void note(RecordHeader record) {
            long main = record.supersededMain();
            if (record.supersedes() && record.main() <= keptAt && main >= from && main <= to) {
                add(main, record.supersededSub());
            }
        }

        private synchronized void add(long main, long sub) {
            RevisionSet set = superseded;
            if (set != null) {
                set.add(main, sub);
                if (from < to && set.bytes() > maxSetBytes) {
                    superseded = null;
                }
            }
        }
    }
}
