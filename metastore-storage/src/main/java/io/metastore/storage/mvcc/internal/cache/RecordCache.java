package io.metastore.storage.mvcc.internal.cache;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A thread-safe, bounded cache of the newest versions of recently used keys. Evicted records go to
 * an optional {@link SpillFile}.
 * <p>The cache always matches {@code kv}. The apply thread replaces records after each engine
 * write. After a miss, a reader may insert its result only if the key was not written since its
 * {@link #stamp}; otherwise it could restore an old version after the new one was evicted.
 */
public final class RecordCache implements AutoCloseable {
    private static final long MIN_SPILL_INDEX_BYTES = 512 << 10;

    private final History history;
    private final @Nullable SpillFile file;
    private final CacheShard[] parts;
    private final CacheLookups lookups = new CacheLookups();
    // Confined to the apply thread.
    private final byte[] scratch = new byte[CurrentRecord.MAX_NUMBERS_BYTES];

    /**
     * Creates an empty cache.
     *
     * @param maxBytes the limit for records in memory, disabled below 16 KiB; the tables add 16 to
     * 32 bytes per record, and up to {@code maxBytes} again for spilled records
     * @param maxSpillBytes the spill file's size limit, 0 for no file
     * @param directory the spill file's directory, null for no file
     * @param history loads the values of metadata-only records
     */
    public RecordCache(long maxBytes, long maxSpillBytes, @Nullable Path directory, History history) {
        this.history = history;
        this.parts = new CacheShard[KeyedBytes.parts(maxBytes)];
        this.file = directory == null ? null : SpillFile.open(directory, maxSpillBytes);
        long share = file == null ? 0 : file.capacity() / parts.length;
        share -= share % SpillRegion.SEGMENT_BYTES;
        for (int i = 0; i < parts.length; i++) {
            SpillRegion region = file == null || share < SpillRegion.MIN_BYTES
                    ? null
                    : new SpillRegion(file, i * share, share, Math.max(MIN_SPILL_INDEX_BYTES, maxBytes) / parts.length);
            parts[i] = new CacheShard(maxBytes / parts.length, file, region, lookups);
        }
    }

    /**
     * The newest version, possibly a tombstone; null on a miss. It lacks its value only if that is too large for this
     * cache. May read the spill file.
     */
    public @Nullable KeyVersion get(Key key) {
        int hash = KeyedBytes.hash(key.bytes());
        return part(hash).get(key, hash, true, history);
    }

    /**
     * Like {@link #get} for threads that must not block. Skips the spill file if its recent reads
     * were slow.
     */
    @Nullable
    KeyVersion getIfQuick(Key key) {
        int hash = KeyedBytes.hash(key.bytes());
        return part(hash).get(key, hash, false, history);
    }

    /**
     * Apply thread: the newest version, possibly metadata only; null on a miss.
     */
    @Nullable
    KeyVersion numbers(Key key) {
        int hash = KeyedBytes.hash(key.bytes());
        return part(hash).numbers(key, hash, history);
    }

    /**
     * Take the stamp before the engine lookup, and pass it to {@link #offer}.
     */
    public int stamp(Key key) {
        int hash = KeyedBytes.hash(key.bytes());
        return part(hash).stamp(hash);
    }

    /** Adds the record that was found in the engine, unless the key may have been written since {@code stamp}. */
    public void offer(Key key, byte[] stored, int stamp) {
        int hash = KeyedBytes.hash(key.bytes());
        part(hash).offer(key.bytes(), hash, stored, stamp);
    }

    /** Whether the cache can hold a record of about this length. */
    boolean takes(Key key, int length) {
        return parts[0].takes(key.length(), length);
    }

    /** Apply thread, when the engine holds the new version. */
    public void written(KeyVersion version) {
        int hash = KeyedBytes.hash(version.key().bytes());
        part(hash).written(version, hash, scratch);
    }

    /** Like {@link #written}, but only drops the old versions. Locks each shard once. */
    void invalidate(List<KeyVersion> versions) {
        int[] hashes = new int[versions.size()];
        int[] bounds = new int[parts.length + 1];
        for (int i = 0; i < hashes.length; i++) {
            hashes[i] = KeyedBytes.hash(versions.get(i).key().bytes());
            bounds[KeyedBytes.part(hashes[i], parts.length)]++;
        }
        // A counting sort, which moves each bound from the end of its shard to the start.
        for (int part = 1; part < bounds.length; part++) {
            bounds[part] += bounds[part - 1];
        }
        int[] byShard = new int[hashes.length];
        for (int hash : hashes) {
            byShard[--bounds[KeyedBytes.part(hash, parts.length)]] = hash;
        }
        for (int part = 0; part < parts.length; part++) {
            parts[part].invalidate(byShard, bounds[part], bounds[part + 1]);
        }
    }

    /** Drops a deleted key whose tombstone was erased. */
    public void erased(Key key) {
        int hash = KeyedBytes.hash(key.bytes());
        part(hash).erased(key.bytes(), hash);
    }

    public void clear() {
        for (CacheShard part : parts) {
            part.clear();
        }
    }

    /** The memory that {@link #releaseUnused} would free. */
    public long unusedBytes() {
        return Arrays.stream(parts).mapToLong(CacheShard::unusedBytes).sum();
    }

    /** Leaves the memory of deleted keys to the next full GC. Does not block. */
    public void releaseUnused() {
        for (CacheShard part : parts) {
            part.releaseUnused();
        }
    }

    CacheLookups lookups() {
        return lookups;
    }

    /** Records in memory. */
    public int size() {
        int size = 0;
        for (CacheShard part : parts) {
            size += part.size();
        }
        return size;
    }

    /** Records in the file; some of them are in memory too, and newer there. */
    int spilled() {
        int spilled = 0;
        for (CacheShard part : parts) {
            spilled += part.spilled();
        }
        return spilled;
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
        }
    }

    private CacheShard part(int hash) {
        return parts[KeyedBytes.part(hash, parts.length)];
    }
}
