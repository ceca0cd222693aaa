package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.internal.cache.CurrentKeys;
import io.metastore.storage.mvcc.internal.count.BlockCopy;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures prefixes without a full scan. The store keeps a key count for each block of adjacent keys. If both bounds of
 * a block have the same prefixes, so do all its keys, and its stored count suffices. Within block and time limits, the
 * reader scans the blocks that contain a prefix boundary, for exact counts, and samples others for the mean size. <p>An
 * unscanned block counts towards the prefixes common to all its keys. Every prefix larger than a few blocks is
 * therefore found, however many small ones exist. <p>It reads at one revision, and blocks writes only while copying a
 * few hundred counts at a time. Thread-safe; may block on disk I/O.
 */
public final class PrefixReader {
    /** The maximum blocks scanned for exact counts, and again for sizes: about a million keys in total. */
    private static final int MAX_BLOCKS = 4096;

    private static final Duration MAX_TIME = Duration.ofSeconds(5);

    private final StoreState state;
    private final LongSupplier nanoTime;
    private final int maxBlocks;

    public PrefixReader(MvccStore store, LongSupplier nanoTime) {
        this(store, nanoTime, MAX_BLOCKS);
    }

    PrefixReader(MvccStore store, LongSupplier nanoTime, int maxBlocks) {
        this.state = store.state();
        this.nanoTime = nanoTime;
        this.maxBlocks = maxBlocks;
    }

    /**
     * Measures at the current revision. Retries if a compaction passes that revision or a snapshot
     * is restored meanwhile.
     */
    public PrefixReport read(PrefixQuery query) {
        return ReadTxn.run(state, txn -> {
            KeyRange range = KeyRange.ofPrefix(query.below());

            BlockCopy blocks = txn.copyCounts(range);
            return read(txn, query, range, blocks);
        });
    }

    private PrefixReport read(ReadTxn txn, PrefixQuery query, KeyRange range, BlockCopy blocks) {
        int[] levels = commonLevels(query, range, blocks);
        BitSet chosen = choose(query, blocks, levels);
        PrefixTally tally = new PrefixTally(query);
        long since = nanoTime.getAsLong();
        long missing = 0;
        for (int block = 0; block < blocks.size(); block++) {
            if (blocks.count(block) == 0) {
                // All keys of the block are deleted. The empty block stays until a compaction.
                continue;
            }
            boolean edge = levels[block] < 0;
            boolean inTime = nanoTime.getAsLong() - since < MAX_TIME.toNanos();
            if (edge || (inTime && chosen.get(block))) {
                scanBlock(txn, blocks, block, range, tally);
                continue;
            }
            if (levels[block] < query.depth()) {
                missing = Math.max(missing, blocks.count(block));
            }
            tally.unread(blocks.start(block).bytes(), levels[block], blocks.count(block));
        }
        // A prefix can miss keys in two unscanned blocks, its first and last. The blocks between are fully counted.
        return tally.report(blocks.revision(), 2 * missing);
    }

    /** For each block, the number of prefixes that all its keys share; -1 if the block extends beyond the range. */
    private static int[] commonLevels(PrefixQuery query, KeyRange range, BlockCopy blocks) {
        int[] levels = new int[blocks.size()];
        int[] ends = new int[query.depth()];
        for (int block = 0; block < levels.length; block++) {
            Key start = blocks.start(block);
            Key end = blocks.end(block);
            if (start.compareTo(range.start()) < 0 || sortsAfter(end, range.end())) {
                levels[block] = -1;
            } else if (end != null) {
                int common = commonBytes(start.bytes(), end.bytes());
                int found = query.ends(start.bytes(), ends);
                while (levels[block] < found && ends[levels[block]] <= common) {
                    levels[block]++;
                }
            }
        }
        return levels;
    }

    /** Whether {@code end} sorts after {@code that}. Null sorts after every key. */
    private static boolean sortsAfter(@Nullable Key end, @Nullable Key that) {
        return that != null && (end == null || end.compareTo(that) > 0);
    }

    private static int commonBytes(byte[] a, byte[] b) {
        int differs = Arrays.mismatch(a, b);
        return differs < 0 ? a.length : differs;
    }

    /**
     * Selects the blocks to scan: all with a prefix boundary unless there are too many, and an even sample otherwise.
     */
    private BitSet choose(PrefixQuery query, BlockCopy blocks, int[] levels) {
        int mixed = 0;
        int whole = 0;
        for (int block = 0; block < levels.length; block++) {
            int level = levels[block];
            if (level == query.depth()) {
                whole += blocks.count(block) > 0 ? 1 : 0;
            } else if (level >= 0) {
                mixed++;
            }
        }
        boolean allMixed = mixed <= maxBlocks;
        int mixedStride = allMixed ? 1 : stride(mixed, maxBlocks);
        int wholeStride = stride(whole, maxBlocks);
        BitSet chosen = new BitSet(levels.length);
        int mixedSeen = 0;
        int wholeSeen = 0;
        boolean afterBoundary = false;
        for (int block = 0; block < levels.length; block++) {
            afterBoundary |= levels[block] < query.depth();
            if (levels[block] < 0 || blocks.count(block) == 0) {
                continue;
            }
            if (levels[block] < query.depth()) {
                chosen.set(block, mixedSeen++ % mixedStride == 0);
            } else {
                // Also scan the first block after a boundary, which adds at most one block per boundary.
                chosen.set(block, wholeSeen++ % wholeStride == 0 || (allMixed && afterBoundary));
                afterBoundary = false;
            }
        }
        return chosen;
    }

    private static int stride(int blocks, int limit) {
        return Math.max(1, (blocks + limit - 1) / limit);
    }

    private static void scanBlock(ReadTxn txn, BlockCopy blocks, int block, KeyRange range, PrefixTally tally) {
        Key start = blocks.start(block).compareTo(range.start()) < 0 ? range.start() : blocks.start(block);
        Key end = sortsAfter(blocks.end(block), range.end()) ? range.end() : blocks.end(block);
        try (CurrentKeys.Scan scan = txn.keys().scan(new KeyRange(start, end), false)) {
            while (scan.next()) {
                txn.abortIfRestorePending();
                RecordHeader record = scan.record();
                boolean isAlive = record.main() <= blocks.revision()
                        ? !record.tombstone()
                        : txn.versions().isAliveAt(scan.version(), blocks.revision(), null);
                if (isAlive) {
                    // For a key changed since the revision, use its previous version, which is nearly always the right
                    // one.
                    int bytes = record.main() <= blocks.revision() ? record.keyValueBytes() : record.supersededBytes();
                    tally.key(scan.key().bytes(), bytes);
                }
            }
        }
    }
}
