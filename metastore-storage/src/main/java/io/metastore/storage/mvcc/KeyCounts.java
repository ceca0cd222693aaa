package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.CountBlocks.Block;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.StampedLock;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Exact numbers of live keys in ranges, without a scan of them: the key space is cut into blocks of some hundred keys whose
 * counts are kept, so that only the two blocks at the edges are looked through.
 *
 * <p>In memory the counts change with each publication, in one step with the published revision. On disk a block's count is
 * stored with the revision it is of, now and then, and all are at a stop; after a crash the changes since are added from
 * history. So compaction must not erase history that the stored counts still need: before it erases, it stores them all.
 *
 * <p>Blocks are split as they grow, but merged only by a compaction. A split walks over the deleted keys of its block too, so where
 * keys come and go, as under leases, merging at once would have the apply thread walk over all that ever went, again and again.
 *
 * <p>Changed by who holds the store's write lock; read by any thread.
 */
final class KeyCounts {
    private static final int MAX_BLOCK = 256;
    private static final int FULL_BLOCK = 128;
    private static final int SMALL_BLOCK = 32;
    private static final int RECENT = 1 << 15;
    /** Records after which stored counts are brought up to date, and blocks stored by one commit on the way. */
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
    /** So many of the first of {@link #undersized} were there when the compaction began. */
    private int mergeable;

    private long roundRevision;
    private boolean roundOpen;
    private long recordsSinceRound;
    private boolean storingStopped;

    /** Reads the stored counts and brings them up to {@code currentRevision} from history. */
    KeyCounts(KvEngine engine, CurrentKeys keys, History history, long currentRevision) {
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
    long count(KeyRange range, long revision, ToLongFunction<KeyRange> scan) {
        if (range.isEmpty()) {
            return 0;
        }
        List<KeyRange> toScan = new ArrayList<>();
        long count = 0;
        long stamp = lock.readLock();
        try {
            Key end = range.end();
            Key from = blocks.startAtOrAfter(range.start());
            Key to = end == null ? null : blocks.blockOf(end).start;
            if (from == null || (to != null && from.compareTo(to) >= 0)) {
                toScan.add(range);
            } else {
                toScan.add(new KeyRange(range.start(), from));
                count = countBlocks(new KeyRange(from, to), revision, toScan);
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
        return count;
    }

    /** Undoes the deltas after the revision or leaves the changed blocks to a scan, whichever is less work. */
    private long countBlocks(KeyRange aligned, long revision, List<KeyRange> toScan) {
        long count = blocks.sum(aligned.start(), aligned.end());
        boolean canUndo = revision >= recent.floor();
        int limit = canUndo ? recent.countAfter(revision) / FULL_BLOCK : MAX_RECOUNTED_BLOCKS;
        List<Block> changed = limit == 0 ? List.of() : blocks.changedAfter(revision, aligned, limit);
        if (changed.size() < limit) {
            for (Block block : changed) {
                count -= block.count;
                toScan.add(new KeyRange(block.start, blocks.endOf(block)));
            }
            return count;
        }
        if (canUndo) {
            return count - recent.sumAfter(revision, aligned);
        }
        toScan.add(aligned);
        return 0;
    }

    /** See {@link CountBlocks#skipEmpty}. The revision must be published. */
    KeyRange skipEmpty(KeyRange range, boolean reverse, long revision) {
        long stamp = lock.readLock();
        try {
            return blocks.skipEmpty(range, reverse, revision);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /**
     * The blocks that the range touches, with their counts as of one revision. They are copied some hundred at a time, so that
     * publications wait for no more than that; what is published between the parts is taken back.
     *
     * @param revision the published one
     */
    BlockCopy copy(KeyRange range, LongSupplier revision) {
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

    /** False if what was published meanwhile cannot be taken back: too much, or it has merged blocks where a part ended. */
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
        recent.forEachAfter(copy.revision(), delta -> copy.takeBack(delta, first));
        return next;
    }

    /** All live keys as of the last publication. */
    long total() {
        long stamp = lock.readLock();
        try {
            return blocks.total();
        } finally {
            lock.unlockRead(stamp);
        }
    }

    int blocks() {
        long stamp = lock.readLock();
        try {
            return blocks.size();
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /** Takes over the births and deaths of a batch and runs {@code publication} in one step with it. */
    void publish(List<LiveDelta> deltas, int records, Runnable publication) {
        recordsSinceRound += records;
        if (deltas.isEmpty()) {
            publication.run();
            return;
        }
        long stamp = lock.writeLock();
        try {
            for (LiveDelta delta : deltas) {
                recent.add(delta);
                add(delta);
            }
            publication.run();
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** Splits blocks that have grown too large. The engine must hold exactly what is published. */
    void split() {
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

    /** A compaction begins: the blocks that have become small by now may be merged, each once. */
    void beginMerging() {
        mergeable = undersized.size();
    }

    /**
     * Merges some of them into their neighbours. That is stored with the next write.
     *
     * @param most blocks to look at
     * @param compacted a block that has changed after this revision keeps tombstones or is in use, and waits for a later one
     */
    void mergeSome(int most, long compacted) {
        long stamp = lock.writeLock();
        try {
            for (int i = 0; i < most && mergeable > 0; i++, mergeable--) {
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

    /** Puts what must be stored with the next write, as of {@code published}, the revision before it. */
    void store(EngineBatch batch, long published) {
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
     * Counts that were put into a batch did not get into the engine with it, or the engine holds other content by now. What is
     * stored there stays as it is from now on, and the next start counts from that.
     */
    void stopStoring() {
        storingStopped = true;
    }

    /**
     * As {@link #store}, everything: no history up to {@code published} is needed for counting afterwards.
     *
     * @throws EngineException if that cannot be, as some were lost
     */
    void storeAll(EngineBatch batch, long published) {
        if (storingStopped) {
            throw new EngineException("counts of keys were lost, and history is needed to make them anew");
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
    static void putCount(EngineBatch batch, Key start, long count, long revision) {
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
     * What is to be cut off the block: runs of keys behind its first {@link #FULL_BLOCK}. The last run is not walked
     * through, as the others tell its length: it is half of a block that has grown key by key.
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
}
