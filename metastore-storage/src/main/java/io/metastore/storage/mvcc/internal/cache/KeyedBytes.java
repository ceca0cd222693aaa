package io.metastore.storage.mvcc.internal.cache;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A bounded map from keys to bytes. Not thread-safe.
 * <p>Constant replacement and eviction is the worst case for a generational GC: each entry is
 * promoted, and each overwritten reference must be scanned. Records are therefore packed into reused
 * chunks ({@link Slabs}) and indexed by an open-addressed table. The map takes another chunk only while its records fill
 * more than half of those that it has, and otherwise reuses the space of removed records. At its limit it sweeps the oldest
 * chunk: records not accessed since its last sweep are evicted and offered to a listener.
 * <p>A record is identified by its position, which is valid until the next {@link #add} or {@link
 * #remove}.
 */
final class KeyedBytes {
    static final int NONE = -1;
    /**
     * Longer keys are not cached.
     */
    static final int MAX_KEY_BYTES = 512;

    private static final VarHandle SHORTS = view(short[].class);
    private static final VarHandle INTS = view(int[].class);
    private static final VarHandle LONGS = view(long[].class);
    // Random, so that clients cannot craft hash collisions.
    private static final long SECRET = new SecureRandom().nextLong() | 1;

    private static final int MIN_CHUNKS = 8;
    private static final int MIN_CHUNK_BYTES = 2 << 10;
    private static final int MAX_CHUNK_BYTES = 1 << 20;
    /**
     * Keeps every position within an int.
     */
    private static final int MAX_CHUNKS = 4096;

    private static final int MAX_PARTS = 64;
    /**
     * The minimum shard size, so that its chunks fit records of a useful length.
     */
    private static final int MIN_PART_BYTES = 256 << 10;

    private static final int MIN_TABLE = 1 << 6;
    private static final long FREE = -1;

    // Record layout: these fields, the key and the payload, padded to a multiple of 8 bytes. A
    // lookup reads the key and usually the start of the payload, which thus share CPU cache lines.
    private static final int HASH = 0;
    private static final int PAYLOAD_LENGTH = 4;
    private static final int KEY_LENGTH = 8;
    private static final int TOUCHED = 10;
    private static final int STATE = 11;
    static final int HEADER_BYTES = 12;

    /**
     * An identical copy is stored elsewhere.
     */
    private static final byte CLEAN = 1;

    private static final byte DIRTY = 2;

    /**
     * Receives evicted records that have no copy elsewhere.
     */
    interface EvictionListener {
        /** The whole record, {@code size} bytes in {@code chunk} from {@code at} on, which are overwritten afterwards. */
        void evicted(int hash, ByteBuffer chunk, int at, int size);

        /**
         * Called after a run of evictions.
         */
        void settle();

        EvictionListener NONE = new EvictionListener() {
            @Override
            public void evicted(int hash, ByteBuffer chunk, int at, int size) {}

            @Override
            public void settle() {}
        };
    }

    private final EvictionListener evictions;
    private final int chunkBytes;
    /**
     * The bits of a position that hold the offset in the chunk; the rest select the chunk. Chunk
     * lengths are powers of two.
     */
    private final int placeBits;

    private final @Nullable ByteBuffer[] chunks;
    private final Slabs slabs;
    private final byte[] keyCopy = new byte[MAX_KEY_BYTES];
    private final int[] ends;
    // Each slot has the hash in its high half and the record's position, in 8-byte units across all
    // chunks, in its low half. Most misses thus touch no record. The length is a power of two.
    private long[] table = emptyTable(MIN_TABLE);
    private int records;
    private int current;

    private int usedChunks;
    private long recordBytes;

    /**
     * Uses up to {@code maxBytes}, plus 16 to 32 bytes per record. Stores nothing if the limit is
     * below 16 KiB.
     */
    KeyedBytes(long maxBytes, EvictionListener evictions) {
        this(maxBytes, evictions, Slabs.OF_PROCESS);
    }

    KeyedBytes(long maxBytes, EvictionListener evictions, Slabs slabs) {
        this.slabs = slabs;
        this.evictions = evictions;
        chunkBytes = (int) Math.min(Long.highestOneBit(maxBytes / MIN_CHUNKS), MAX_CHUNK_BYTES);
        placeBits = Integer.numberOfTrailingZeros(chunkBytes / Long.BYTES);
        chunks = new ByteBuffer[chunkBytes < MIN_CHUNK_BYTES ? 0 : (int) Math.min(maxBytes / chunkBytes, MAX_CHUNKS)];
        ends = new int[chunks.length];
    }

    /**
     * The number of shards for {@code maxBytes}: a power of two that leaves each shard usable if
     * the total is.
     */
    static int parts(long maxBytes) {
        return Math.clamp(Long.highestOneBit(maxBytes / MIN_PART_BYTES), 1, MAX_PARTS);
    }

    /**
     * The shard of a hash.
     */
    static int part(int hash, int count) {
        // Use the highest bits, because the others index the shard's table.
        return (int) ((Integer.toUnsignedLong(hash) * count) >>> Integer.SIZE);
    }

    /**
     * The hash to pass to {@link #find} and {@link #add}.
     */
    static int hash(byte[] key) {
        long hash = key.length * SECRET;
        int at = 0;
        for (; at + Long.BYTES <= key.length; at += Long.BYTES) {
            hash = mix(hash ^ (long) LONGS.get(key, at));
        }
        long rest = 0;
        for (; at < key.length; at++) {
            rest = (rest << 8) | (key[at] & 0xff);
        }
        hash = mix(hash ^ rest);
        return (int) (hash ^ (hash >>> 32));
    }

    /** Position of the key's record, {@link #NONE} if it has none. */
    int find(byte[] key, int hash) {
        int mask = table.length - 1;
        for (int slot = hash & mask; table[slot] != FREE; slot = (slot + 1) & mask) {
            long entry = table[slot];
            if ((int) (entry >>> 32) == hash && hasKey((int) entry, key)) {
                return (int) entry;
            }
        }
        return NONE;
    }

    private boolean hasKey(int position, byte[] key) {
        ByteBuffer chunk = chunk(position);
        int at = offset(position);
        if (chunk.getShort(at + KEY_LENGTH) != key.length) {
            return false;
        }
        chunk.get(at + HEADER_BYTES, keyCopy, 0, key.length);
        return Arrays.equals(keyCopy, 0, key.length, key, 0, key.length);
    }

    /** Whether a record of such lengths may be added. */
    boolean takes(int keyLength, int payloadLength) {
        return keyLength <= MAX_KEY_BYTES && sizeOf(keyLength, payloadLength) <= chunkBytes / 2 && chunks.length > 0;
    }

    /**
     * Allocates a dirty record for an absent key and returns its position. The caller fills in the
     * payload.
     */
    int add(byte[] key, int hash, int payloadLength) {
        int size = sizeOf(key.length, payloadLength);
        while (usedChunks == 0 || chunkBytes - ends[current] < size) {
            nextChunk();
        }
        if (2 * (records + 1) > table.length) {
            grow();
        }
        int at = ends[current];
        int position = position(current, at);
        ByteBuffer chunk = chunk(position);
        chunk.putInt(at + HASH, hash);
        chunk.putInt(at + PAYLOAD_LENGTH, payloadLength);
        chunk.putShort(at + KEY_LENGTH, (short) key.length);
        chunk.put(at + TOUCHED, (byte) 0);
        chunk.put(at + STATE, DIRTY);
        chunk.put(at + HEADER_BYTES, key);
        ends[current] += size;
        records++;
        recordBytes += size;
        insert(table, hash, position);
        return position;
    }

    /** Removes the records of all keys with this hash. */
    void removeHash(int hash) {
        int mask = table.length - 1;
        int slot = hash & mask;
        while (table[slot] != FREE) {
            if ((int) (table[slot] >>> 32) == hash) {
                free(slot);
            } else {
                slot = (slot + 1) & mask;
            }
        }
    }

    void remove(int position) {
        ByteBuffer chunk = chunk(position);
        int at = offset(position);
        free(slotOf(chunk.getInt(at + HASH), position));
    }

    /**
     * Sets whether an identical copy is stored elsewhere.
     */
    void setClean(int position, boolean clean) {
        chunk(position).put(offset(position) + STATE, clean ? CLEAN : DIRTY);
    }

    /** Returns a copy of the payload. */
    byte[] payload(int position) {
        byte[] payload = new byte[payloadLength(position)];
        chunk(position).get(payloadAt(position), payload);
        return payload;
    }

    byte firstPayloadByte(int position) {
        return chunk(position).get(payloadAt(position));
    }

    /** Overwrites the payload from {@code offset} on. */
    void write(int position, int offset, byte[] source, int from, int length) {
        chunk(position).put(payloadAt(position) + offset, source, from, length);
    }

    ByteBuffer chunk(int position) {
        ByteBuffer chunk = chunks[position >>> placeBits];
        assert chunk != null : "record in an unallocated chunk";
        return chunk;
    }

    private int payloadAt(int position) {
        int at = offset(position);
        return at + HEADER_BYTES + chunk(position).getShort(at + KEY_LENGTH);
    }

    int payloadLength(int position) {
        return chunk(position).getInt(offset(position) + PAYLOAD_LENGTH);
    }

    /**
     * Marks the record as accessed, so that it survives the next sweep of its chunk.
     */
    void touch(int position) {
        setTouched(position, true);
    }

    void setTouched(int position, boolean touched) {
        chunk(position).put(offset(position) + TOUCHED, (byte) (touched ? 1 : 0));
    }

    boolean isTouched(int position) {
        return chunk(position).get(offset(position) + TOUCHED) != 0;
    }

    int size() {
        return records;
    }

    /**
     * Whether adding a record of this size would evict others.
     */
    boolean isFullFor(int keyLength, int payloadLength) {
        return chunks.length == 0 || (chunkBytes - ends[current] < sizeOf(keyLength, payloadLength) && isFull());
    }

    /**
     * Whether all chunks are in use, so that further additions cause evictions.
     */
    boolean isFull() {
        return usedChunks == chunks.length;
    }

    /** The size of the chunks if the records need at most a quarter of them, beside the one that is being filled; otherwise 0. */
    long releasableBytes() {
        long bytes = (long) usedChunks * chunkBytes;
        return 4 * recordBytes <= bytes - chunkBytes ? bytes : 0;
    }

    /** Drops the chunks, and passes the hash of each record in them to {@code dropped}. */
    void release(IntConsumer dropped) {
        Arrays.stream(table).filter(entry -> entry != FREE).forEach(entry -> dropped.accept((int) (entry >>> 32)));
        clear();
        slabs.release((long) usedChunks * chunkBytes);
        Arrays.fill(chunks, null);
        usedChunks = 0;
    }

    /** Keeps the chunks for the next records. */
    void clear() {
        recordBytes = 0;
        Arrays.fill(ends, 0);
        table = emptyTable(MIN_TABLE);
        records = 0;
        current = 0;
    }

    private void nextChunk() {
        if (!isFull() && 2 * recordBytes >= (long) usedChunks * chunkBytes) {
            chunks[usedChunks] = slabs.allocate(chunkBytes);
            current = usedChunks++;
        } else {
            current = (current + 1) % usedChunks;
            sweep();
        }
    }

    /** Packs the records of the current chunk. A full map keeps only the accessed ones, up to half the chunk. */
    private void sweep() {
        ByteBuffer chunk = chunk(position(current, 0));
        int end = ends[current];
        int kept = 0;
        for (int at = 0; at < end; ) {
            int size = sizeAt(chunk, at);
            int hash = chunk.getInt(at + HASH);
            int slot = slotOf(hash, position(current, at));
            if (table[slot] != FREE) {
                if (!isFull() || (chunk.get(at + TOUCHED) != 0 && kept + size <= chunkBytes / 2)) {
                    if (isFull()) {
                        chunk.put(at + TOUCHED, (byte) 0);
                    }
                    chunk.put(kept, chunk, at, size);
                    table[slot] = entry(hash, position(current, kept));
                    kept += size;
                } else {
                    if (chunk.get(at + STATE) == DIRTY) {
                        evictions.evicted(hash, chunk, at, size);
                    }
                    free(slot);
                }
            }
            at += size;
        }
        ends[current] = kept;
        evictions.settle();
    }

    /** Returns a free slot if the record was removed. */
    private int slotOf(int hash, int position) {
        int mask = table.length - 1;
        int slot = hash & mask;
        while (table[slot] != FREE && (int) table[slot] != position) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    /**
     * Removes a slot's record, and shifts back the entries whose probe sequence the gap would break.
     */
    private void free(int slot) {
        int position = (int) table[slot];
        records--;
        recordBytes -= sizeAt(chunk(position), offset(position));
        int mask = table.length - 1;
        int gap = slot;
        for (int next = (gap + 1) & mask; table[next] != FREE; next = (next + 1) & mask) {
            int home = (int) (table[next] >>> 32) & mask;
            if (((next - home) & mask) >= ((next - gap) & mask)) {
                table[gap] = table[next];
                gap = next;
            }
        }
        table[gap] = FREE;
    }

    private void grow() {
        long[] larger = emptyTable(2 * table.length);
        for (long entry : table) {
            if (entry != FREE) {
                insert(larger, (int) (entry >>> 32), (int) entry);
            }
        }
        table = larger;
    }

    private static void insert(long[] target, int hash, int position) {
        int mask = target.length - 1;
        int slot = hash & mask;
        while (target[slot] != FREE) {
            slot = (slot + 1) & mask;
        }
        target[slot] = entry(hash, position);
    }

    private static long entry(int hash, int position) {
        return ((long) hash << 32) | position;
    }

    private static long mix(long bits) {
        return (bits * SECRET) ^ Math.multiplyHigh(bits, SECRET);
    }

    private static int sizeAt(ByteBuffer chunk, int at) {
        return sizeOf(chunk.getShort(at + KEY_LENGTH), chunk.getInt(at + PAYLOAD_LENGTH));
    }

    /**
     * The size of the record at this offset.
     */
    static int sizeAt(byte[] chunk, int at) {
        return sizeOf(shortAt(chunk, at + KEY_LENGTH), intAt(chunk, at + PAYLOAD_LENGTH));
    }

    /**
     * The payload offset of the record at this offset.
     */
    static int payloadAt(byte[] chunk, int at) {
        return at + HEADER_BYTES + shortAt(chunk, at + KEY_LENGTH);
    }

    static int payloadLengthAt(byte[] chunk, int at) {
        return intAt(chunk, at + PAYLOAD_LENGTH);
    }

    /**
     * Whether the record at this offset, which must be entirely in the array, has this key.
     */
    static boolean isOf(byte[] key, byte[] chunk, int at) {
        int keyAt = at + HEADER_BYTES;
        return shortAt(chunk, at + KEY_LENGTH) == key.length
                && Arrays.equals(chunk, keyAt, keyAt + key.length, key, 0, key.length);
    }

    private static int sizeOf(int keyLength, int payloadLength) {
        return (HEADER_BYTES + keyLength + payloadLength + Long.BYTES - 1) & -Long.BYTES;
    }

    private int position(int chunk, int offset) {
        return (chunk << placeBits) + offset / Long.BYTES;
    }

    private int offset(int position) {
        return (position & ((1 << placeBits) - 1)) * Long.BYTES;
    }

    private static int intAt(byte[] chunk, int at) {
        return (int) INTS.get(chunk, at);
    }

    private static int shortAt(byte[] chunk, int at) {
        return (short) SHORTS.get(chunk, at);
    }

    private static long[] emptyTable(int length) {
        long[] empty = new long[length];
        Arrays.fill(empty, FREE);
        return empty;
    }

    private static VarHandle view(Class<?> array) {
        return MethodHandles.byteArrayViewVarHandle(array, ByteOrder.nativeOrder());
    }
}
