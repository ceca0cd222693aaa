package io.metastore.storage.mvcc.internal.cache;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One shard's region of the {@link SpillFile}, with its index. Records are appended to segments;
 * when all are full, or most records are obsolete, the oldest is overwritten.
 * <p>Records are indexed by key hash only, so a collision keeps the later key. The layout is that
 * of {@link KeyedBytes}, with a checksum of the rest mixed into the leading hash. A corrupt record
 * is a cache miss, and the read falls back to the engine.
 * <p>Guarded by the shard's lock, except for {@link #read}, which may block on disk I/O and must
 * not hold it.
 */
final class SpillRegion implements KeyedBytes.EvictionListener {
    static final int SEGMENT_BYTES = 256 << 10;
    /**
     * The smallest useful region.
     */
    static final int MIN_BYTES = 2 * SEGMENT_BYTES;
    /**
     * Larger records are not spilled.
     */
    static final int MAX_RECORD_BYTES = 4 << 10;

    static final long NONE = -1;

    /** Most records are read with one call. */
    private static final int READ_BYTES = 512;

    private static final int WRITE_BYTES = 32 << 10;
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());

    private static final int MIN_TABLE = 1 << 6;

    /** With more records on disk for each indexed one, the region stops growing. */
    private static final int MAX_STORED_PER_INDEXED = 4;

    private static final int UNITS = SEGMENT_BYTES / Long.BYTES;

    private final SpillFile file;
    private final long start;
    private final long maxTableBytes;
    private final int[] ends;
    // How often each segment has been reused.
    private final AtomicIntegerArray laps;
    // Each slot has the hash in its high half and the record's offset, in 8-byte units, in its low
    // half.
    private long[] table = emptyTable(MIN_TABLE);
    private int records;
    // Includes obsolete records.
    private long stored;
    private int current;
    // Evicted records that have yet to be appended to the current segment.
    // Allocated on first use, because many members never evict.
    private byte[] evicted = {};
    private int evictedBytes;

    /**
     * @param start the region's byte offset in the file
     * @param bytes the region's size, at least {@link #MIN_BYTES}
     * @param maxTableBytes the heap for the index; when that is full, each new record displaces another
     */
    SpillRegion(SpillFile file, long start, long bytes, long maxTableBytes) {
        this.maxTableBytes = maxTableBytes;
        this.file = file;
        this.start = start;
        this.ends = new int[Math.toIntExact(bytes / SEGMENT_BYTES)];
        this.laps = new AtomicIntegerArray(ends.length);
    }

    /**
     * Returns the record's location for {@link #read}, or {@link #NONE}.
     */
    long find(int hash) {
        int slot = slotOf(hash);
        if (table[slot] == NONE) {
            return NONE;
        }
        int position = (int) table[slot];
        return ((long) laps.get(position / UNITS) << 32) | position;
    }

    /**
     * Reads the record that {@link #find} located. Any thread, without the lock.
     *
     * @return null if the record belongs to another key, was overwritten in the meantime, or is corrupt
     */
    byte @Nullable [] read(long found, byte[] key, int hash) {
        int position = (int) found;
        int lap = (int) (found >>> 32);
        long at = start + (long) position * Long.BYTES;
        byte[] record = new byte[READ_BYTES];
        int read = file.read(record, 0, READ_BYTES, at);
        if (read < 0) {
            return null;
        }
        int size = KeyedBytes.sizeAt(record, 0);
        if (size > read && size <= MAX_RECORD_BYTES) {
            record = Arrays.copyOf(record, size);
            read += Math.max(0, file.read(record, read, size, at + read));
        }
        if (laps.get(position / UNITS) != lap) {
            return null;
        }
        if (size < KeyedBytes.HEADER_BYTES
                || size > read
                || (int) INTS.get(record, 0) != (hash ^ checksum(record, 0, size, lap))) {
            file.reportCorruption(at);
            return null;
        }
        return KeyedBytes.isOf(key, record, 0) ? record : null;
    }

    /**
     * Removes the record with this hash.
     */
    void remove(int hash) {
        int slot = slotOf(hash);
        if (table[slot] != NONE) {
            free(slot);
        }
    }

    @Override
    public void evicted(int hash, ByteBuffer chunk, int at, int size) {
        if (size > MAX_RECORD_BYTES) {
            remove(hash);
            return;
        }
        if (evicted.length == 0) {
            evicted = new byte[WRITE_BYTES];
        }
        if (ends[current] + evictedBytes + size > SEGMENT_BYTES || evictedBytes + size > evicted.length) {
            settle();
        }
        if (ends[current] + size > SEGMENT_BYTES) {
            nextSegment();
        }
        chunk.get(at, evicted, evictedBytes, size);
        INTS.set(evicted, evictedBytes, hash ^ checksum(evicted, evictedBytes, size, laps.get(current)));
        put(hash, current * UNITS + (ends[current] + evictedBytes) / Long.BYTES);
        evictedBytes += size;
        stored++;
    }

    @Override
    public void settle() {
        if (evictedBytes == 0) {
            return;
        }
        if (file.write(evicted, evictedBytes, start + (long) current * SEGMENT_BYTES + ends[current])) {
            ends[current] += evictedBytes;
            evictedBytes = 0;
        } else {
            clear();
        }
    }

    void clear() {
        for (int segment = 0; segment < ends.length; segment++) {
            laps.incrementAndGet(segment);
        }
        Arrays.fill(ends, 0);
        table = emptyTable(MIN_TABLE);
        records = 0;
        stored = 0;
        current = 0;
        evictedBytes = 0;
    }

    int size() {
        return records;
    }

    private void nextSegment() {
        current = (current + 1) % ends.length;
        if (current > 1 && ends[current] == 0 && stored > (long) MAX_STORED_PER_INDEXED * records) {
            current = 0;
        }
        int end = ends[current];
        if (end == 0) {
            return;
        }
        ends[current] = 0;
        byte[] old = new byte[end];
        if (file.read(old, 0, end, start + (long) current * SEGMENT_BYTES) < end) {
            clear();
            return;
        }
        int at = 0;
        while (at < end) {
            int size = end - at < KeyedBytes.HEADER_BYTES ? 0 : KeyedBytes.sizeAt(old, at);
            if (size < KeyedBytes.HEADER_BYTES || size > end - at) {
                file.reportCorruption(start + (long) current * SEGMENT_BYTES + at);
                clear();
                return;
            }
            int slot = slotOf((int) INTS.get(old, at) ^ checksum(old, at, size, laps.get(current)));
            if (table[slot] != NONE && (int) table[slot] == current * UNITS + at / Long.BYTES) {
                free(slot);
            }
            at += size;
            stored--;
        }
        // Increment before overwriting, so that a concurrent reader detects the reuse.
        laps.incrementAndGet(current);
    }

    private void put(int hash, int position) {
        int slot = slotOf(hash);
        if (table[slot] == NONE && 3 * (records + 1) > 2 * table.length) {
            if (2L * Long.BYTES * table.length <= maxTableBytes) {
                grow();
            } else {
                freeNear(hash);
            }
            slot = slotOf(hash);
        }
        if (table[slot] == NONE) {
            records++;
        }
        table[slot] = ((long) hash << 32) | position;
    }

    /**
     * The slot that holds the hash, or the free slot for it.
     */
    private int slotOf(int hash) {
        int mask = table.length - 1;
        int slot = hash & mask;
        while (table[slot] != NONE && (int) (table[slot] >>> 32) != hash) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    /**
     * Frees a slot and shifts back the entries whose probe sequence the gap would break.
     */
    private void free(int slot) {
        int mask = table.length - 1;
        int gap = slot;
        for (int next = (gap + 1) & mask; table[next] != NONE; next = (next + 1) & mask) {
            int home = (int) (table[next] >>> 32) & mask;
            if (((next - home) & mask) >= ((next - gap) & mask)) {
                table[gap] = table[next];
                gap = next;
            }
        }
        table[gap] = NONE;
        records--;
    }

    private void freeNear(int hash) {
        int mask = table.length - 1;
        int slot = hash & mask;
        while (table[slot] == NONE) {
            slot = (slot + 1) & mask;
        }
        free(slot);
    }

    private void grow() {
        long[] smaller = table;
        table = emptyTable(2 * smaller.length);
        for (long entry : smaller) {
            if (entry != NONE) {
                table[slotOf((int) (entry >>> 32))] = entry;
            }
        }
    }

    /** Includes the segment's lap, so that a lost write cannot bring back an older record of the same key. */
    private static int checksum(byte[] bytes, int at, int size, int lap) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, at + Integer.BYTES, size - Integer.BYTES);
        return (int) crc.getValue() + lap;
    }

    private static long[] emptyTable(int length) {
        long[] empty = new long[length];
        Arrays.fill(empty, NONE);
        return empty;
    }
}
