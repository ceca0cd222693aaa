package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.PrefixReport.Prefix;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Sums keys and bytes by prefix. Input is in key order, so only the latest key's prefixes are open;
 * of the finished ones it keeps the largest. Not thread-safe.
 */
final class PrefixTally {
    /** An open prefix, which later keys may still match. */
    private static final class Node {
        private final byte[] name;
        /** Includes the keys of nested prefixes. */
        private long keys;

        private double bytesInside;
        private boolean estimatedInside;
        // Excludes the keys of nested prefixes.
        private long readKeys;
        private long readBytes;
        private long unreadKeys;

        Node(byte[] name) {
            this.name = name;
        }
    }

    private final PrefixQuery query;
    private final PriorityQueue<Prefix> largest;
    private final List<Node> open = new ArrayList<>();
    private final int[] ends;
    private long readKeys;
    private long readBytes;

    PrefixTally(PrefixQuery query) {
        this.query = query;
        this.ends = new int[query.depth()];
        Comparator<Prefix> bySize = query.order() == PrefixQuery.Order.KEYS
                ? Comparator.comparingLong(Prefix::keys)
                : Comparator.comparingLong(Prefix::bytes);
        // On a tie the shallower prefix ranks higher, so that a parent outranks its children.
        this.largest = new PriorityQueue<>(
                bySize.thenComparing(Comparator.comparingInt(Prefix::depth).reversed()));
        open.add(new Node(query.below().bytes()));
    }

    /** Counts a scanned key. */
    void key(byte[] key, long bytes) {
        Node node = enter(key, query.ends(key, ends));
        node.keys++;
        node.readKeys++;
        node.readBytes += bytes;
        readKeys++;
        readBytes += bytes;
    }

    /** Counts unscanned keys, which all share the first {@code levels} prefixes of {@code sampleKey}. */
    void unread(byte[] sampleKey, int levels, long count) {
        Node node = enter(sampleKey, Math.min(levels, query.ends(sampleKey, ends)));
        node.keys += count;
        node.unreadKeys += count;
    }

    /** Closes all open prefixes and builds the report. */
    PrefixReport report(long revision, long missing) {
        while (open.size() > 1) {
            close();
        }
        Prefix total = measured(open.getFirst(), 0);
        List<Prefix> prefixes = new ArrayList<>(largest);
        prefixes.sort(Comparator.comparing(Prefix::name));
        return new PrefixReport(revision, total, prefixes, missing, readKeys);
    }

    /**
     * Opens the key's first {@code levels} prefixes and returns the deepest. {@link #ends} must hold their end offsets.
     */
    private Node enter(byte[] key, int levels) {
        int common = 0;
        while (common < levels && common + 1 < open.size()) {
            byte[] name = open.get(common + 1).name;
            if (name.length != ends[common] || !Arrays.equals(name, 0, name.length, key, 0, name.length)) {
                break;
            }
            common++;
        }
        while (open.size() > common + 1) {
            close();
        }
        for (int level = common; level < levels; level++) {
            open.add(new Node(Arrays.copyOf(key, ends[level])));
        }
        return open.getLast();
    }

    private void close() {
        int depth = open.size() - 1;
        Node node = open.remove(depth);
        Prefix prefix = measured(node, depth);
        Node outer = open.get(depth - 1);
        outer.keys += node.keys;
        outer.bytesInside += prefix.bytes();
        outer.estimatedInside |= !prefix.bytesExact();
        if (node.keys > 0) {
            largest.add(prefix);
            if (largest.size() > query.top()) {
                largest.remove();
            }
        }
    }

    private Prefix measured(Node node, int depth) {
        boolean ownKeysRead = node.readKeys > 0;
        long sampleKeys = ownKeysRead ? node.readKeys : readKeys;
        long sampleBytes = ownKeysRead ? node.readBytes : readBytes;
        double mean = sampleKeys == 0 ? 0 : (double) sampleBytes / sampleKeys;
        long bytes = Math.round(node.bytesInside + node.readBytes + node.unreadKeys * mean);
        return new Prefix(Key.of(node.name), depth, node.keys, bytes, !node.estimatedInside && node.unreadKeys == 0);
    }
}
