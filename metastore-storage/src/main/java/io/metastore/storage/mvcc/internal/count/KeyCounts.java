package io.metastore.storage.mvcc.internal.count;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.cache.CacheLookups.Cache;
import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.count.CountBlocks.Block;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.HistoryCursor;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.record.Varints;
import io.metastore.storage.mvcc.internal.record.WouldBlockException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.StampedLock;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Counts the live keys of a range exactly without scanning it. The keyspace is divided into counted
 * blocks of a few hundred keys, so only the two edge blocks are scanned.
 * Among a million keys, a page of 500 with its count takes 0.24 ms instead of 220 ms.
 * <p>In-memory counts change atomically with the published revision. Each count is persisted with
 * its revision periodically and at shutdown, and crash recovery replays later changes from history.
 * Compaction therefore persists all counts before it erases history.
 * <p>Blocks split as they grow, but merge only during compaction. A split also scans the block's
 * tombstones, so with high key churn, as under leases, eager merging would make the apply thread
 * rescan all past deletions repeatedly.
 * <p>Updates require the store's write lock. Any thread may read.
 */
public final class KeyCounts {
    private static final int MAX_BLOCK = 256;
    private static final int FULL_BLOCK = 128;
    private static final int SMALL_BLOCK = 32;
    private static final int RECENT = 1 << 15;
    /**
     * The number of records between rounds of persisting counts, and the blocks persisted per
     * commit during a round.
     */
    private static final int ROUND_RECORDS = 1 << 15;

    private static final int ROUND_STEP = 32;
    private static final int COPY_ATTEMPTS = 5;
    /** With more changed blocks a count scans its whole range. Bounds the time under the lock. */
    private static final int MAX_RECOUNTED_BLOCKS = 4096;

    private final KvEngine engine;
    private final CurrentKeys keys;

    private final StampedLock lock = new StampedLock();
    // Guarded by lock.
    private CountBlocks blocks;
    private RecentDeltas recent;

    // Guarded by the store's write lock.
    private final Set<Block> dirty = new LinkedHashSet<>();
    private final Set<Block> reshaped = new LinkedHashSet<>();
    private final List<Key> removed = new ArrayList<>();
    private final Set<Block> oversized = new LinkedHashSet<>();
    private final Set<Block> undersized = new LinkedHashSet<>();
    private final Deque<Block> round = new ArrayDeque<>();
    /**
     * The net change per block from the chunks of a large batch that are written but not published. Blocks keep their
     * bounds until the batch is published.
     */
    private Map<Block, LiveDelta> staged = new HashMap<>();
    /**
     * The number of leading {@link #undersized} blocks that were present when the compaction began.
     */
    private int mergeable;

    private long roundRevision;
    private boolean roundOpen;
    private long recordsSinceRound;
    private boolean storingStopped;

    /** Reads the stored counts and brings them up to {@code currentRevision} from history. */
    public KeyCounts(KvEngine engine, CurrentKeys keys, History history, long currentRevision) {
        this.engine = engine;
        this.keys = keys;
        List<Block> stored = readStored();
        stored.stream().filter(block -> block.count < SMALL_BLOCK).forEach(undersized::add);
        this.blocks = new CountBlocks(stored);
        this.recent = new RecentDeltas(RECENT, currentRevision);
        long counted = Meta.COUNTED.read(engine, 0)[0];
        try (HistoryCursor cursor = history.walk(counted + 1, 0, Long.MAX_VALUE)) {
            while (cursor.next()) {
                recordsSinceRound++;
                RecordHeader record = cursor.record();
                if (record.liveDelta() != 0) {
                    Block block = blocks.blockOf(cursor.change().key());
                    if (record.main() > block.storedAt) {
                        noteChange(blocks.add(block.start, record.liveDelta(), record.main()));
                    }
                }
            }
        }
    }

    /**
     * Counts the keys of the range that are live at {@code revision}, which must be published and not compacted.
     *
     * @param scan counts the keys of a range at that revision one by one
     */
    public long count(KeyRange range, long revision, boolean mayWait, ToLongFunction<KeyRange> scan) {
        if (range.isEmpty()) {
            return 0;
        }
        List<KeyRange> toScan = new ArrayList<>();
        long count = 0;
        boolean hit = false;
        long stamp = readLock(mayWait);
        try {
            Key end = range.end();
            Key from = blocks.startAtOrAfter(range.start());
            Key to = end == null ? null : blocks.blockOf(end).start;
            if (from == null || (to != null && from.compareTo(to) >= 0)) {
                toScan.add(range);
            } else {
                toScan.add(new KeyRange(range.start(), from));
                KeyRange aligned = new KeyRange(from, to);
                count = countBlocks(aligned, revision, toScan);
                hit = !toScan.contains(aligned);
                if (to != null) {
                    toScan.add(new KeyRange(to, end));
                }
            }
        } finally {
            lock.unlockRead(stamp);
        }
        for (KeyRange part : toScan) {
            count += part.isEmpty() ? 0 : scan.applyAsLong(part);
        }
        keys.lookups().count(Cache.KEY_COUNTS, hit);
        return count;
    }

    /** Undoes the deltas after the revision. If some of those are no longer known, leaves the changed blocks to a scan. */
    private long countBlocks(KeyRange aligned, long revision, List<KeyRange> toScan) {
        long count = blocks.sum(aligned.start(), aligned.end());
        if (revision >= recent.floor()) {
            return blocks.changedAfter(revision, aligned, 1).isEmpty()
                    ? count
                    : count - recent.sumAfter(revision, aligned);
        }
        List<Block> changed = blocks.changedAfter(revision, aligned, MAX_RECOUNTED_BLOCKS);
        if (changed.size() == MAX_RECOUNTED_BLOCKS) {
            toScan.add(aligned);
            return 0;
        }
        for (Block block : changed) {
            count -= block.count;
            toScan.add(new KeyRange(block.start, blocks.endOf(block)));
        }
        return count;
    }

    /** See {@link CountBlocks#skipEmpty}. The revision must be published. */
    public KeyRange skipEmpty(KeyRange range, boolean reverse, long revision, boolean mayWait) {
        long stamp = readLock(mayWait);
        try {
            return blocks.skipEmpty(range, reverse, revision);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /**
     * Copies the blocks that overlap the range, with their counts at one revision. It copies a few
     * hundred at a time to limit how long publication is blocked, and undoes changes published in
     * between.
     * @param revision supplies the published revision
     */
    public BlockCopy copy(KeyRange range, LongSupplier revision) {
        for (int attempt = 1; attempt < COPY_ATTEMPTS; attempt++) {
            BlockCopy copy = new BlockCopy(revision.getAsLong(), range.end());
            if (copyParts(range, copy)) {
                return copy;
            }
        }
        long stamp = lock.readLock();
        try {
            BlockCopy copy = new BlockCopy(revision.getAsLong(), range.end());
            for (Key next = range.start(); next != null && !copy.isBehind(next); ) {
                next = copyPart(next, copy);
            }
            return copy;
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /**
     * Returns false if concurrent changes cannot be undone: there were too many, or blocks merged
     * at a chunk boundary.
     */
    private boolean copyParts(KeyRange range, BlockCopy copy) {
        for (Key next = range.start(); next != null && !copy.isBehind(next); ) {
            long stamp = lock.readLock();
            try {
                boolean moved = copy.size() > 0 && !blocks.blockOf(next).start.equals(next);
                if (moved || copy.revision() < recent.floor()) {
                    return false;
                }
                next = copyPart(next, copy);
            } finally {
                lock.unlockRead(stamp);
            }
        }
        return true;
    }

    private @Nullable Key copyPart(Key from, BlockCopy copy) {
        int first = copy.size();
        Key next = blocks.copyChunk(from, copy);
        copy.endsAt(next);
        recent.forEachAfter(copy.revision(), delta -> copy.undo(delta, first));
        return next;
    }

    /** All live keys as of the last publication. */
    public long total() {
        long stamp = lock.readLock();
        try {
            return blocks.total();
        } finally {
            lock.unlockRead(stamp);
        }
    }

    public int blocks() {
        long stamp = lock.readLock();
        try {
            return blocks.size();
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /**
     * Applies a batch's key creations and deletions atomically with {@code publication}.
     */
    public void publish(List<LiveDelta> deltas, int records, Runnable publication) {
        recordsSinceRound += records;
        if (deltas.isEmpty() && staged.isEmpty()) {
            publication.run();
            return;
        }
        long stamp = lock.writeLock();
        try {
            publishStaged();
            for (LiveDelta delta : deltas) {
                recent.add(delta);
                add(delta);
            }
            publication.run();
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /**
     * Records the creations and deletions in one chunk of a large batch. They count from the next {@link #publish} on.
     */
    public void stage(List<LiveDelta> deltas) {
        int next = 0;
        while (next < deltas.size()) {
            Block block = blocks.blockOf(deltas.get(next).key());
            KeyRange bounds = new KeyRange(block.start, blocks.endOf(block));
            LiveDelta before = staged.get(block);
            int sum = before == null ? 0 : before.sign();
            do {
                sum += deltas.get(next++).sign();
            } while (next < deltas.size() && bounds.contains(deltas.get(next).key()));
            staged.put(block, new LiveDelta(block.start, deltas.get(next - 1).revision(), sum));
        }
    }

    /** Like {@link #stage} for the ascending tombstones of one revision. */
    public void stageTombstones(List<KeyVersion> tombstones) {
        int from = 0;
        while (from < tombstones.size()) {
            KeyVersion first = tombstones.get(from);
            Key end = blocks.endOf(blocks.blockOf(first.key()));
            int to = end == null ? tombstones.size() : firstAtOrAfter(tombstones, end);
            stage(List.of(new LiveDelta(first.key(), first.modRevision(), from - to)));
            from = to;
        }
    }

    private static int firstAtOrAfter(List<KeyVersion> ascending, Key key) {
        int low = 0;
        int high = ascending.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (ascending.get(middle).key().compareTo(key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private void publishStaged() {
        if (staged.isEmpty()) {
            return;
        }
        long newest = 0;
        for (LiveDelta sum : staged.values()) {
            add(sum);
            newest = Math.max(newest, sum.revision());
        }
        staged = new HashMap<>();
        // Only per-block sums of this batch are known, so counts cannot be rolled back to an earlier revision.
        recent = new RecentDeltas(RECENT, newest);
    }

    /** Splits blocks that have grown too large. The engine must hold exactly the published revision. */
    public void split() {
        if (oversized.isEmpty()) {
            return;
        }
        for (Block block : List.copyOf(oversized)) {
            if (block.count > MAX_BLOCK) {
                split(block);
            }
        }
        oversized.clear();
    }

    /**
     * Called when a compaction starts. Each currently undersized block may then be merged once.
     */
    public void beginMerging() {
        mergeable = undersized.size();
    }

    /**
     * Merges some undersized blocks into their neighbours. The next write persists the result.
     * @param most the maximum number of blocks to examine
     * @param compacted a block changed after this revision has tombstones or is in use, and waits
     * for a later compaction
     */
    public void mergeSome(int most, long compacted) {
        long stamp = lock.writeLock();
        try {
            for (int i = 0; i < most && mergeable > 0 && staged.isEmpty(); i++, mergeable--) {
                Block block = undersized.iterator().next();
                undersized.remove(block);
                if (block.changedAt > compacted) {
                    undersized.add(block);
                } else if (block.count < SMALL_BLOCK) {
                    mergeDown(block);
                }
            }
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /**
     * Adds the counts that are due to the batch, as of {@code published}, the revision before the
     * batch.
     */
    public void store(EngineBatch batch, long published) {
        if (storingStopped) {
            removed.clear();
            return;
        }
        storeReshaped(batch);
        if (!roundOpen) {
            if (recordsSinceRound < ROUND_RECORDS) {
                return;
            }
            openRound(published);
        }
        for (int i = 0; i < ROUND_STEP && !round.isEmpty(); i++) {
            store(batch, round.remove());
        }
        if (round.isEmpty()) {
            Meta.COUNTED.put(batch, roundRevision);
            roundOpen = false;
        }
    }

    /**
     * Stops persisting counts, because a batch with counts failed or the engine's content was
     * replaced. The next start recovers from the counts already stored.
     */
    public void stopStoring() {
        storingStopped = true;
    }

    /**
     * Like {@link #store} for all counts, so that counting no longer needs history up to {@code
     * published}.
     * @throws EngineException if some counts were lost
     */
    public void storeAll(EngineBatch batch, long published) {
        if (storingStopped) {
            throw new EngineException("key counts were lost, and history is needed to rebuild them");
        }
        storeReshaped(batch);
        round.forEach(block -> store(batch, block));
        round.clear();
        List.copyOf(dirty).forEach(block -> store(batch, block));
        Meta.COUNTED.put(batch, published);
        roundOpen = false;
        recordsSinceRound = 0;
    }

    private void openRound(long published) {
        round.addAll(dirty);
        dirty.clear();
        roundRevision = published;
        roundOpen = true;
        recordsSinceRound = 0;
    }

    private void storeReshaped(EngineBatch batch) {
        if (removed.isEmpty() && reshaped.isEmpty()) {
            return;
        }
        for (Key start : removed) {
            batch.delete(Bucket.COUNT, start.bytes());
        }
        removed.clear();
        List.copyOf(reshaped).forEach(block -> store(batch, block));
    }

    private void store(EngineBatch batch, Block block) {
        dirty.remove(block);
        reshaped.remove(block);
        if (block.count < 0) {
            return; // merged into its neighbour
        }
        // The count has held since the last creation or deletion. Storing that revision preserves it across a restart.
        block.storedAt = block.changedAt;
        putCount(batch, block.start, block.count, block.changedAt);
    }

    /** Puts the count of the block that begins with {@code start}, as of a revision. */
    public static void putCount(EngineBatch batch, Key start, long count, long revision) {
        byte[] value = new byte[2 * Varints.MAX_BYTES];
        int end = Varints.put(value, Varints.put(value, 0, count), revision);
        batch.put(Bucket.COUNT, start.bytes(), Arrays.copyOf(value, end));
    }

    private void add(LiveDelta delta) {
        Block block = blocks.add(delta.key(), delta.sign(), delta.revision());
        assert block.count >= 0 : "a block of " + block.count + " keys";
        noteChange(block);
    }

    private void noteChange(Block block) {
        dirty.add(block);
        if (block.count > MAX_BLOCK) {
            oversized.add(block);
        } else if (block.count < SMALL_BLOCK) {
            undersized.add(block);
        }
    }

    private void mergeDown(Block block) {
        Block previous = blocks.before(block);
        if (previous == null || (block.count > 0 && previous.count + block.count > FULL_BLOCK)) {
            return;
        }
        blocks.remove(block);
        blocks.add(previous.start, block.count, block.changedAt);
        block.count = -1;
        dirty.remove(block);
        reshaped.remove(block);
        oversized.remove(block);
        removed.add(block.start);
        reshaped.add(previous);
    }

    private void split(Block block) {
        List<Block> pieces = pieces(block);
        long stamp = lock.writeLock();
        try {
            for (Block piece : pieces) {
                piece.changedAt = block.changedAt;
                blocks.add(block.start, -piece.count, block.changedAt);
                blocks.insert(piece);
            }
        } finally {
            lock.unlockWrite(stamp);
        }
        reshaped.add(block);
        reshaped.addAll(pieces);
    }

    /**
     * The blocks to split off after the first {@link #FULL_BLOCK} keys. The last one's count
     * follows from the others, which saves scanning half of a block that grew key by key.
     */
    private List<Block> pieces(Block block) {
        List<Block> pieces = new ArrayList<>();
        KeyRange range = new KeyRange(block.start, blocks.endOf(block));
        assert scanned(range) == block.count : "counted " + block.count + " keys of " + scanned(range) + " in " + range;
        long seen = 0;
        try (CurrentKeys.Scan scan = keys.scan(range, false)) {
            while (scan.next()) {
                if (scan.record().tombstone()) {
                    continue;
                }
                if (seen > 0 && seen % FULL_BLOCK == 0) {
                    long rest = block.count - seen;
                    boolean isLast = rest < FULL_BLOCK + SMALL_BLOCK;
                    pieces.add(new Block(scan.key(), isLast ? rest : FULL_BLOCK, 0));
                    if (isLast) {
                        break;
                    }
                }
                seen++;
            }
        }
        return pieces;
    }

    private long scanned(KeyRange range) {
        long live = 0;
        try (CurrentKeys.Scan scan = keys.scan(range, false)) {
            while (scan.next()) {
                live += scan.record().tombstone() ? 0 : 1;
            }
        }
        return live;
    }

    private List<Block> readStored() {
        List<Block> stored = new ArrayList<>();
        try (Cursor cursor = engine.cursor(Bucket.COUNT, null, null)) {
            while (cursor.next()) {
                byte[] value = cursor.value();
                long count = Varints.get(value, 0);
                stored.add(new Block(Key.of(cursor.key()), count, Varints.get(value, Varints.size(count))));
            }
        }
        if (stored.isEmpty() || stored.get(0).start.length() > 0) {
            stored.add(0, new Block(Key.of(new byte[0]), 0, 0));
        }
        return stored;
    }

    private long readLock(boolean mayWait) {
        long stamp = mayWait ? lock.readLock() : lock.tryReadLock();
        if (stamp == 0) {
            throw WouldBlockException.INSTANCE;
        }
        return stamp;
    }
}
