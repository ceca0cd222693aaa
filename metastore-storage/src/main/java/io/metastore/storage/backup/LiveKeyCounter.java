package io.metastore.storage.backup;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.util.zip.CRC32C;

/**
 * Counts the keys whose last change is a put, in bounded memory. It keeps a 95-bit digest of each key. If the digests do
 * not fit, it counts one range of them per pass over the changes. Not thread-safe.
 */
final class LiveKeyCounter {
    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final int MIN_SLOTS = 64;
    private static final int MAX_SLOTS = 1 << 29;
    /** Flags in the second half of a slot. */
    private static final long USED = 2;

    private static final long LIVE = 1;

    private final CRC32C crc = new CRC32C();
    private final int maxSlots;
    /** An open-addressing table with two longs per slot. */
    private long[] table = new long[2 * MIN_SLOTS];

    private int used;
    // The range of the digests' first halves that this pass counts, both inclusive.
    private long from;
    private long to = Long.MAX_VALUE;
    private long count;

    /** @param maxBytes the size limit of the table; rebuilding it takes as much again */
    LiveKeyCounter(long maxBytes) {
        maxSlots = Integer.highestOneBit(Math.clamp(maxBytes / SLOT_BYTES, MIN_SLOTS, MAX_SLOTS));
    }

    /** Adds the next change. */
    void add(ByteString key, boolean live) {
        byte[] bytes = key.toByteArray();
        crc.reset();
        crc.update(bytes);
        put(
                Hashing.farmHashFingerprint64().hashBytes(bytes).asLong() >>> 1,
                crc.getValue() << Integer.SIZE | USED | (live ? LIVE : 0));
        while (used > slots() / 4 * 3) {
            if (slots() < maxSlots) {
                rebuild(2 * slots());
            } else {
                to = from + (to - from) / 2;
                rebuild(slots());
            }
        }
    }

    /** Ends a pass. Returns whether the caller must add all changes again. */
    boolean needsAnotherPass() {
        for (int i = 1; i < table.length; i += 2) {
            count += table[i] & LIVE;
            table[i] = 0;
        }
        used = 0;
        if (to == Long.MAX_VALUE) {
            return false;
        }
        long width = to - from;
        from = to + 1;
        to = from + Math.min(width, Long.MAX_VALUE - from);
        return true;
    }

    /** The result, after the last pass. */
    long count() {
        return count;
    }

    private int slots() {
        return table.length / 2;
    }

    private void put(long first, long second) {
        if (first < from || first > to) {
            return;
        }
        int mask = table.length - 1;
        int at = (int) (2 * first) & mask;
        while (table[at + 1] != 0 && (table[at] != first || (table[at + 1] | LIVE) != (second | LIVE))) {
            at = (at + 2) & mask;
        }
        used += table[at + 1] == 0 ? 1 : 0;
        table[at] = first;
        table[at + 1] = second;
    }

    private void rebuild(int slots) {
        long[] old = table;
        table = new long[2 * slots];
        used = 0;
        for (int i = 0; i < old.length; i += 2) {
            if (old[i + 1] != 0) {
                put(old[i], old[i + 1]);
            }
        }
    }
}
